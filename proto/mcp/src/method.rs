//! The methods that a client can call, with their parameters.

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, value::RawValue};

use crate::{
    Capabilities, Level, TaskMethod,
    json::{Object, or_default},
    meta::own_members,
};

/// What the Host can be asked.
#[derive(Debug)]
pub enum Method {
    /// To begin a session.
    Initialize {
        /// What the client declares.
        capabilities: Capabilities,
    },
    /// What the Host is and can do.
    Discover,
    /// Whether it is there.
    Ping,
    /// What there is for the caller, from this place of the list on.
    List {
        /// Of what.
        of: List,
        /// As the page before said.
        cursor: String,
    },
    /// To call a tool, read a resource or fill in a prompt.
    Call(Call),
    /// To be notified in the session when a resource has changed, or no more.
    Subscribe {
        /// The resource.
        uri: String,
        /// Whether it is wanted.
        wanted: bool,
    },
    /// From which level on log messages are wanted in the session.
    SetLevel(Level),
    /// How an argument may go on.
    Complete(Completing),
    /// To be notified of changes.
    Listen(Filter),
    /// Something about calls that run as tasks.
    Task(TaskMethod),
}

/// What can be listed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum List {
    /// What can be called.
    Tools,
    /// What can be read, each by its URI.
    Resources,
    /// What can be read by many URIs.
    Templates,
    /// What conversations can begin with.
    Prompts,
}

/// What is called: to a client they are three things, to the Host one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Sought {
    /// A tool's result.
    #[default]
    Tool,
    /// What a resource holds.
    Resource,
    /// What a prompt says.
    Prompt,
}

/// A call of a tool, resource or prompt.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Call {
    /// What it is to the client.
    #[serde(skip)]
    pub sought: Sought,
    /// The name, or the URI.
    #[serde(default, deserialize_with = "or_default")]
    pub name: String,
    pub(crate) uri: Option<String>,
    pub(crate) arguments: Option<Box<RawValue>>,
    input_responses: Option<Box<RawValue>>,
    request_state: Option<Box<RawValue>>,
    task: Option<Map<String, Value>>,
    #[serde(rename = "_meta", default, deserialize_with = "or_default")]
    meta: Object,
}

impl Call {
    /// Returns whether the client asks for a task, as it does in 2025-11-25.
    #[must_use]
    pub fn wants_task(&self) -> bool {
        self.task.is_some()
    }

    /// Returns the arguments as they were sent: JSON; an empty object where there are none.
    #[must_use]
    pub fn arguments(&self) -> &str {
        self.arguments.as_deref().map_or("{}", RawValue::get)
    }

    /// Returns the client's own members of `_meta`, as JSON; nothing if there are none.
    #[must_use]
    pub fn own_meta(&self) -> String {
        own_members(self.meta.clone())
    }

    /// Takes out the answer to the Host's request to connect an account, if the call has it. What remains is the call as it was first made.
    pub fn take_connecting(&mut self) -> Option<crate::Connecting> {
        let responses = self.input_responses.as_deref().map_or("{}", RawValue::get);
        let connecting = crate::Connecting::read(self.request_state.as_deref()?.get(), responses)?;
        self.input_responses = None;
        self.request_state = None;
        Some(connecting)
    }

    /// As [`take_connecting`](Self::take_connecting), for the request to confirm a held call. Returns whether the user opens the page.
    pub fn take_confirming(&mut self) -> Option<bool> {
        let responses = self.input_responses.as_deref().map_or("{}", RawValue::get);
        let is_accepted = crate::confirm::read_answer(self.request_state.as_deref()?.get(), responses)?;
        self.input_responses = None;
        self.request_state = None;
        Some(is_accepted)
    }

    /// Returns what the client answers to what it was asked before, as JSON; nothing if it was not.
    #[must_use]
    pub fn inputs(&self) -> String {
        let Some(responses) = self.input_responses.as_deref() else { return String::new() };
        match self.request_state.as_deref() {
            Some(state) => {
                format!("{{\"inputResponses\":{},\"requestState\":{}}}", responses.get(), state.get())
            }
            None => format!("{{\"inputResponses\":{}}}", responses.get()),
        }
    }
}

/// An argument of a prompt, or a variable of a template, that somebody is writing.
#[derive(Debug, Deserialize)]
pub struct Completing {
    /// Of what.
    #[serde(rename = "ref")]
    pub of: Reference,
    /// What is written.
    pub argument: Written,
    /// What is written already.
    context: Option<Box<RawValue>>,
}

impl Completing {
    /// Returns the arguments that have their values, as JSON.
    #[must_use]
    pub fn context(&self) -> &str {
        self.context.as_deref().map_or("{}", RawValue::get)
    }
}

/// Something that has arguments.
#[derive(Debug, Deserialize)]
#[serde(tag = "type")]
pub enum Reference {
    /// A prompt.
    #[serde(rename = "ref/prompt")]
    Prompt {
        /// Its name.
        name: String,
    },
    /// A template of resources.
    #[serde(rename = "ref/resource")]
    Resource {
        /// The template.
        uri: String,
    },
}

/// An argument as far as it is written.
#[derive(Debug, Deserialize)]
pub struct Written {
    /// Its name.
    pub name: String,
    /// Its beginning.
    pub value: String,
}

/// Which changes a client wants to hear of.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Filter {
    /// That the list of tools is another now.
    #[serde(skip_serializing_if = "std::ops::Not::not", deserialize_with = "or_default")]
    pub tools_list_changed: bool,
    /// That the list of prompts is.
    #[serde(skip_serializing_if = "std::ops::Not::not", deserialize_with = "or_default")]
    pub prompts_list_changed: bool,
    /// That the list of resources is, or that of templates.
    #[serde(skip_serializing_if = "std::ops::Not::not", deserialize_with = "or_default")]
    pub resources_list_changed: bool,
    /// That what these resources hold is.
    #[serde(skip_serializing_if = "Vec::is_empty", deserialize_with = "or_default")]
    pub resource_subscriptions: Vec<String>,
}
