import { showTool } from "./tool.js";
import { catalogue, drafts } from "./tools/lists.js";
import { showToolset, toolsets } from "./toolsets/views.js";

/** @type {Page} */
export const tools = {
  title: "Tools",
  about: "What agents can call, the drafts that wait for review, and selections for teams.",
  guide: "governance",
  views: {
    catalogue: { label: "Catalogue", needs: "contract.list", show: catalogue },
    drafts: { label: "Drafts", needs: "contract.list", show: drafts },
    toolsets: { label: "Toolsets", needs: "toolset.list", guide: "toolsets", show: toolsets },
    tool: { needs: "contract.read", parent: "catalogue", show: showTool },
    toolset: { needs: "toolset.read", parent: "toolsets", guide: "toolsets", show: showToolset },
  },
};
