import { showServers } from "./servers/list.js";
import { showServer } from "./servers/server.js";

/** @type {Page} */
export const servers = {
  title: "Servers",
  about: "The MCP servers and REST APIs whose tools your agents call.",
  guide: "servers",
  views: {
    list: { label: "Servers", needs: "server.list", show: showServers },
    server: { needs: "server.read", show: showServer },
  },
};
