# Model-written rules that use every supported part of Sigma. tests.rs compares their translation with pySigma's reading.
title: Refused {payment}
id: 7b0c1f0e-52c4-4a57-9d0e-3f6a1c2b8e11
name: refused
description: A payment was refused.
tags: [attack.impact]
level: high
logsource: {product: aesp}
detection:
  selection:
    action: TOOL.invoke
    outcome: [denied, failure]
  condition: selection
---
title: Logins
name: login
logsource: {product: aesp}
detection:
  selection:
    action|startswith: Authentication.
  condition: selection
---
title: Exports
id: 0d6f2a34-8c1b-4e7f-a5d9-6b4e9c7f2a22
logsource: {product: aesp}
detection:
  selection:
    action|endswith: .EXPORT
  condition: selection
---
title: Wildcards
name: wildcards
logsource: {product: aesp}
detection:
  selection:
    reason: ['a?c', 'star\*', 'back\\*', 'c:\dir', 'ÄRGER*', 'one*two', '(a.c)']
  condition: selection
---
title: Modifiers
name: modifiers
logsource: {product: aesp}
detection:
  both:
    reason|contains|all: [ONE, two]
  cased:
    reason|cased|startswith: A
  other:
    tool|neq: [pay, mail]
  condition:
    - both
    - cased and other
---
title: Expressions
name: expressions
logsource: {product: aesp}
detection:
  selection:
    - reason|re: ['^a.c$', 'r\*|dir']
    - reason|re|i: 'SLASH$'
      outcome: success
    - reason|re|m: '^two'
    - reason|re|s: 'x.y'
  condition: selection
---
title: Presence
name: presence
logsource: {product: aesp}
detection:
  there:
    field:size|exists: true
  empty:
    field:size: ''
  nobody:
    principal: null
  silent:
    reason: ''
  any_tool:
    tool: '*'
  condition: there and not empty and nobody or silent and not any_tool
---
title: Numbers
name: numbers
logsource: {product: aesp}
detection:
  selection:
    field:size: [7, true]
  absent:
    field:size|exists: false
    source_ip: 192.0.2.1?
  condition: 1 of them
---
title: Selectors
name: selectors
logsource: {product: aesp}
detection:
  sel_a_x: {action|contains: o}
  sel_b_x: {action|contains: i}
  sel_c_y: {outcome: denied}
  filter_1: {tool: pay}
  filter_2: {principal|endswith: B}
  _hidden_x: {outcome: success}
  condition: all of *_*_x and not (1 of filter_* and not sel_c_y) and not (_hidden_x and filter_2)
---
title: Many refusals
name: many
correlation:
  type: event_count
  rules: [refused, wildcards]
  group-by: [principal]
  timespan: 30s
  condition: {gt: 3}
  generate: true
---
title: Many tools
name: tools
correlation:
  type: value_count
  rules: refused
  group-by: [principal]
  timespan: 2m
  condition: {field: tool, gte: 3}
  generate: true
---
title: In any order
name: together
correlation:
  type: temporal
  rules: [login, 0d6f2a34-8c1b-4e7f-a5d9-6b4e9c7f2a22]
  group-by: [principal, source_ip]
  timespan: 1m
---
title: In order
name: ordered
correlation:
  type: temporal_ordered
  rules: [login, 0d6f2a34-8c1b-4e7f-a5d9-6b4e9c7f2a22, login]
  group-by: [principal]
  timespan: 1m
  condition: {gte: 3}
