"""A stub of an MCP server on standard input and output, for answers that no well-behaved server gives.

Its argument is a JSON file. `lists` has the result of each list method; a method without one fails. `results` has the result
of each tool as JSON text, sent as it stands; other tools return the request that they received. `@PID@` becomes the process id.
"""

import json
import os
import sys
from pathlib import Path

spec = json.loads(Path(sys.argv[1]).read_text().replace("@PID@", str(os.getpid())))
if "needs" in spec and spec["needs"] not in os.environ:
    sys.exit(f"{spec['needs']} is not set")
for line in sys.stdin:
    request = json.loads(line)
    if "id" not in request:
        continue
    method = request["method"]
    answer = '"error": {"code": -32603, "message": "out of order"}'
    if method == "initialize":
        capabilities: dict[str, object] = {name: {} for name in spec.get("capabilities", ["tools"])}
        answer = '"result": ' + json.dumps({"protocolVersion": "2024-11-05", "capabilities": capabilities})
    elif method in spec["lists"]:
        answer = '"result": ' + json.dumps(spec["lists"][method])
    elif method == "tools/call":
        size = request["params"]["arguments"].get("size")
        echo = json.dumps({"content": [{"type": "text", "text": "a" * size if size else line}]})
        answer = '"result": ' + spec.get("results", {}).get(request["params"]["name"], echo)
    print(f'{{{answer}, "jsonrpc": "2.0", "id": {request["id"]}}}', flush=True)
