#!/usr/bin/env python3
"""A Helm post-renderer that replaces what the test cluster lacks. The rest of the chart stays as it is.

cert-manager's volume becomes the Secret `issued`, which the test writes.
"""

import sys

import yaml

objects = [one for one in yaml.safe_load_all(sys.stdin) if one and one["kind"] != "Certificate"]
for pod in (one["spec"]["template"]["spec"] for one in objects if one["kind"] == "StatefulSet"):
    for volume in pod["volumes"]:
        if volume.pop("csi", None):
            volume["secret"] = {"secretName": "issued", "defaultMode": 0o440}
yaml.safe_dump_all(objects, sys.stdout)
