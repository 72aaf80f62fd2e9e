apiVersion: v2
name: aesp
description: AESP Host, the control plane between AI agents and their tools
type: application
version: 0.3.0
appVersion: 0.3.0
# The preStop action `sleep` is on by default from 1.30.
kubeVersion: ">=1.30.0-0"
