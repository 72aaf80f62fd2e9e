from __future__ import annotations

import asyncio
import inspect
from contextvars import copy_context
from dataclasses import dataclass
from functools import partial, update_wrapper
from typing import (
    TYPE_CHECKING,
    Annotated,
    Any,
    Generic,
    Literal,
    ParamSpec,
    TypeAlias,
    TypeVar,
    Union,
    get_args,
    get_origin,
    get_type_hints,
    overload,
)

import docstring_parser
import msgspec

from aesp import _schema
from aesp._context import CallContext, Chunks
from aesp._errors import ToolFailure
from aesp.v1 import catalog_pb2 as wire

if TYPE_CHECKING:
    from collections.abc import Callable, Mapping, Sequence
    from concurrent.futures import Executor

P = ParamSpec("P")
R = TypeVar("R")

Effects: TypeAlias = Literal["read_only", "idempotent", "non_idempotent"]
Risk: TypeAlias = Literal["low", "medium", "high"]
Classification: TypeAlias = Literal["PUBLIC", "INTERNAL", "CONFIDENTIAL", "RESTRICTED"]

# The Host expands it: policies see every scalar argument and list of strings.
_DEFAULT_VISIBLE = "*"


@dataclass(frozen=True)
class Contract:
    """What a tool's author proposes, and an administrator reviews and activates. Nothing can be called by it before."""

    name: str
    version: str
    description: str
    parameters: dict[str, Any]
    return_type: dict[str, Any]
    chunk_schema: dict[str, Any] | None
    effects: Effects
    risk: Risk
    timeout_ms: int
    classification: Classification
    required_roles: Sequence[str]
    tags: Sequence[str]

    def to_file(self) -> dict[str, Any]:
        """Returns the content of the file that `aesp tool create --file` takes."""
        file = {**msgspec.to_builtins(self), "supports_streaming": self.chunk_schema is not None}
        file["policy_visible"] = [{"path": _DEFAULT_VISIBLE}]
        if self.chunk_schema is None:
            del file["chunk_schema"]
        return file

    def to_wire(self) -> wire.ContractDraft:
        """Returns what the Host's catalogue takes."""
        return wire.ContractDraft(
            name=self.name,
            version=self.version,
            description=self.description,
            parameters_json=msgspec.json.encode(self.parameters),
            return_type_json=msgspec.json.encode(self.return_type),
            supports_streaming=self.chunk_schema is not None,
            chunk_schema_json=b"" if self.chunk_schema is None else msgspec.json.encode(self.chunk_schema),
            effects=self.effects.upper(),
            risk=self.risk.upper(),
            timeout_ms=self.timeout_ms,
            security_classification=self.classification,
            required_roles=self.required_roles,
            tags=self.tags,
            policy_visible=[wire.PolicyVisible(path=_DEFAULT_VISIBLE)],
        )


class Tool(Generic[P, R]):
    """A function that the Host's agents may call, with the contract that its signature and docstring propose.

    It stays a function: calling it runs it here, without the Host.
    """

    def __init__(self, function: Callable[P, R], signature: Signature, contract: Contract, offered_as: str) -> None:
        self.function = function
        self.contract = contract
        self.offered_as = offered_as
        """What a Runtime offers to fulfil: the contract's name, for whichever version is active, or `name@version`."""
        self._signature = signature
        self._is_async = inspect.iscoroutinefunction(function)
        update_wrapper(self, function)

    def __call__(self, *args: P.args, **kwargs: P.kwargs) -> R:
        """Runs the function."""
        return self.function(*args, **kwargs)

    def __repr__(self) -> str:
        """Names the tool."""
        return f"<Tool {self.offered_as}>"

    async def run(
        self,
        args_json: bytes,
        context: CallContext | None = None,
        chunks: Chunks[Any] | None = None,
        threads: Executor | None = None,
    ) -> bytes:
        """Runs the function on arguments as they came, and returns its result as JSON.

        One that is not `async` runs in a thread, which can't be stopped: it may look at `CallContext.is_cancelled`.
        """
        args = self._signature.arguments(args_json, context, chunks or Chunks())
        if self._is_async:
            result = await self.function(**args)  # type: ignore[call-arg, misc]
        else:
            work = partial(copy_context().run, partial(self.function, **args))
            result = await asyncio.get_running_loop().run_in_executor(threads, work)
        return _schema.encode(result)


class Signature:
    """The parameters of a function: those that an agent fills, and those that the Runtime does."""

    def __init__(self, function: Callable[..., Any], descriptions: Mapping[str, str]) -> None:
        self._injected: dict[str, type[CallContext | Chunks[Any]]] = {}
        self.chunk: Any = None
        hints = get_type_hints(function, include_extras=True)
        self.returns = hints.get("return", Any)
        fields: list[tuple[str, Any] | tuple[str, Any, Any]] = []
        for name, parameter in inspect.signature(function).parameters.items():
            if name not in hints or parameter.kind not in (parameter.POSITIONAL_OR_KEYWORD, parameter.KEYWORD_ONLY):
                raise TypeError(f"{function.__qualname__}: the parameter {name} needs a type and a name to be given by")
            hint = hints[name]
            if hint is CallContext:
                self._injected[name] = CallContext
            elif get_origin(hint) is Chunks:
                self._injected[name] = Chunks
                (self.chunk,) = get_args(hint)
            elif parameter.default is parameter.empty:
                fields.append((name, _described(hint, descriptions.get(name))))
            else:
                default = _default(parameter.default)
                hint = _described(_schema.without_none(hint), descriptions.get(name), default)
                fields.append((name, Union[hint, msgspec.UnsetType], msgspec.UNSET))  # noqa: UP007 - made at run time.
        self._names = [field[0] for field in fields]
        self.arguments_type = msgspec.defstruct("Arguments", fields, kw_only=True, forbid_unknown_fields=True)
        self._decode = _schema.decoder(self.arguments_type).decode

    def arguments(self, args_json: bytes, context: CallContext | None, chunks: Chunks[Any]) -> dict[str, Any]:
        """Returns what to call the function with. What the caller left out is left to the function's defaults."""
        try:
            given = self._decode(args_json or b"{}")
        except (ValueError, msgspec.MsgspecError) as error:
            raise ToolFailure(f"the arguments are not those of the tool: {error}", "SCHEMA_VIOLATION") from error
        args = {name: value for name in self._names if (value := getattr(given, name)) is not msgspec.UNSET}
        for name, kind in self._injected.items():
            if kind is CallContext and context is None:
                raise ToolFailure("the tool asks for the context of its call, which only a Runtime has", "SERVICE_UNAVAILABLE")
            args[name] = context if kind is CallContext else chunks
        return args


@overload
def tool(function: Callable[P, R], /) -> Tool[P, R]: ...


@overload
def tool(
    *,
    name: str | None = None,
    version: str | None = None,
    effects: Effects = "non_idempotent",
    risk: Risk = "medium",
    timeout: float = 30.0,
    classification: Classification = "INTERNAL",
    required_roles: Sequence[str] = (),
    tags: Sequence[str] = (),
) -> Callable[[Callable[P, R]], Tool[P, R]]: ...


def tool(
    function: Callable[P, R] | None = None,
    /,
    *,
    name: str | None = None,
    version: str | None = None,
    effects: Effects = "non_idempotent",
    risk: Risk = "medium",
    timeout: float = 30.0,
    classification: Classification = "INTERNAL",
    required_roles: Sequence[str] = (),
    tags: Sequence[str] = (),
) -> Tool[P, R] | Callable[[Callable[P, R]], Tool[P, R]]:
    """Makes a typed function a tool.

    Its contract comes from the signature (types of arguments and result) and the docstring (descriptions; Google, NumPy and Sphinx style).
    A parameter of type `CallContext` is given the call's context, one of type `Chunks[T]` takes the chunks of a streaming tool.

    With a `version`, the tool fulfils that version of its contract only; without, whichever is active.

    `effects` says what happens when it runs twice; only a `read_only` or `idempotent` tool is tried again after a crash. `risk="high"`
    has the Host record the intent before the tool hears of the call. `timeout` is in seconds.
    """

    def decorate(function: Callable[P, R]) -> Tool[P, R]:
        text = docstring_parser.parse(inspect.getdoc(function) or "")
        signature = Signature(function, {p.arg_name: p.description or "" for p in text.params})
        if signature.chunk is not None and not inspect.iscoroutinefunction(function):
            raise TypeError(f"{function.__qualname__}: a tool that sends chunks is an async function")
        contract = Contract(
            name=name or function.__name__,
            version=version or "1.0.0",
            description="\n\n".join(filter(None, (text.short_description, text.long_description))),
            parameters=_schema.of(signature.arguments_type),
            return_type=_schema.of(signature.returns),
            chunk_schema=None if signature.chunk is None else _schema.of(signature.chunk),
            effects=effects,
            risk=risk,
            timeout_ms=int(timeout * 1000),
            classification=classification,
            required_roles=tuple(required_roles),
            tags=tuple(tags),
        )
        return Tool(function, signature, contract, f"{contract.name}@{version}" if version else contract.name)

    return decorate if function is None else decorate(function)


def _described(hint: Any, description: str | None, default: dict[str, Any] | None = None) -> Any:
    """Adds what the docstring, or a text in `Annotated`, says of a parameter."""
    notes = get_args(hint)[1:] if get_origin(hint) is Annotated else ()
    description = next((note for note in notes if isinstance(note, str)), description)
    if not (description or default):
        return hint
    return Annotated[hint, msgspec.Meta(description=description or None, extra_json_schema=default)]


def _default(value: Any) -> dict[str, Any] | None:
    """Returns what the schema says of a default, if it has a form in JSON."""
    if value is None:
        return None
    try:
        return {"default": msgspec.to_builtins(value)}
    except TypeError:
        return None
