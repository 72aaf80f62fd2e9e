# What the MCP endpoint does not pass of what a server must do: nothing.
server: []
