"""Runs a snippet of docs/guides/clients.md. clients/orders.ts describes the orders."""
import asyncio
import inspect
import json
import runpy
import time
from pathlib import Path


def handle(value, send):
    for step in json.loads(value)["steps"]:
        if "topic" in step:
            send(step["topic"], value)
        elif "file" in step:
            Path(step["file"]).touch()
        else:
            time.sleep(step["sleepMs"] / 1000)


async def handle_async(value, send):
    for step in json.loads(value)["steps"]:
        if "topic" in step:
            await send(step["topic"], value)
        elif "file" in step:
            Path(step["file"]).touch()
        else:
            await asyncio.sleep(step["sleepMs"] / 1000)


async def run_until_stopped(coroutine, stop_requested):
    task = asyncio.create_task(coroutine)
    task.add_done_callback(lambda _: stop_requested.set())
    await asyncio.to_thread(stop_requested.wait)
    task.cancel()
    await asyncio.wait([task])
    if not task.cancelled():
        task.result()


def run(service):
    snippet = runpy.run_path(service.options["file"])["run"]
    servers = service.options["servers"]
    if inspect.iscoroutinefunction(snippet):
        asyncio.run(run_until_stopped(snippet(servers, handle_async), service.stop_requested))
    else:
        snippet(servers, handle, service.stop_requested)
