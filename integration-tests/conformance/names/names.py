# SPDX-License-Identifier: Apache-2.0
"""Prints the public names of the Python package. A new optional parameter only adds lines."""

import dis
import importlib
import inspect
import typing
from collections.abc import AsyncIterator, Callable, Iterator

PROTOCOLS = {"__aenter__", "__aiter__", "__await__", "__enter__", "__iter__", "__len__"}


def function_lines(name: str, function: Callable[..., object]) -> Iterator[str]:
    parameters = [p for p in inspect.signature(function).parameters.values() if p.name != "self"]
    required = []
    for position, parameter in enumerate(parameters):
        if parameter.kind is parameter.VAR_KEYWORD:
            (options,) = typing.get_args(parameter.annotation)
            yield from (f"{name} takes {option}" for option in typing.get_type_hints(options))
            continue
        if parameter.kind is parameter.VAR_POSITIONAL:
            yield f"{name} takes any number from {position}"
            continue
        if parameter.kind is not parameter.POSITIONAL_ONLY:
            yield f"{name} takes {parameter.name}"
        if parameter.kind is not parameter.KEYWORD_ONLY:
            yield f"{name} takes {parameter.name} at {position}"
        if parameter.default is parameter.empty:
            required.append(parameter.name)
    is_async = inspect.iscoroutinefunction(function) or inspect.isasyncgenfunction(function)
    if not hasattr(function, "__wrapped__"):  # a context manager keeps the type of its generator
        is_async |= (
            typing.get_origin(inspect.signature(function).return_annotation) is AsyncIterator
        )
    yield f"{name}({', '.join(required)}){' async' if is_async else ''}"


def class_lines(name: str, cls: type) -> Iterator[str]:
    # Programs get all other objects from the package. A built-in constructor has no signature.
    if issubclass(cls, tuple | Exception) and cls.__init__ is not Exception.__init__:
        yield from function_lines(name, cls)
    for base in cls.__mro__[:-1]:
        if base is not cls and base.__module__ in ("builtins", cls.__module__):
            yield f"{name} is a {base.__name__}"
        if base.__module__.startswith("taffrail"):
            for member in [*vars(base), *attributes(base)]:
                if member in PROTOCOLS or not member.startswith("_"):
                    yield from lines(f"{name}.{member}", getattr(cls, member, None))


def attributes(cls: type) -> list[str]:
    """Returns the attributes that the constructor sets."""
    constructor = vars(cls).get("__init__")
    steps = dis.get_instructions(constructor) if constructor else ()
    return [step.argval for step in steps if step.opname == "STORE_ATTR"]


def lines(name: str, value: object) -> Iterator[str]:
    if inspect.isfunction(value) or inspect.ismethod(value):
        yield from function_lines(name, value)
        return
    yield name
    if inspect.isclass(value):
        yield from class_lines(name, value)


for module in map(importlib.import_module, ("taffrail", "taffrail.aio")):
    for export in module.__all__:
        print(*lines(f"{module.__name__}.{export}", getattr(module, export)), sep="\n")
