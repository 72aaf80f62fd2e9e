"""A Runtime that echoes, on one core."""

import os

# Before gRPC starts its threads, which inherit it.
os.sched_setaffinity(0, {max(os.sched_getaffinity(0))})

import aesp


@aesp.tool
async def python_echo(message: str) -> dict[str, str]:
    """Returns its input."""
    return {"message": message}


aesp.serve("python", python_echo, concurrency=256)
