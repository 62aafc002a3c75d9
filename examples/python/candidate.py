"""Works while journald elects it: python3 candidate.py GROUP COMPONENT NAME"""
import json
import os
import signal
import ssl
import sys
import threading
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any
from urllib.error import HTTPError
from urllib.request import Request, urlopen


def step(name: str, epoch: int, leads: Callable[[], bool]) -> None:
    """May take any time, but should return soon when leads() turns false."""
    print(f"{time.time():.3f} {name} works in epoch {epoch}", flush=True)
    # Your work goes here.

def lead(group: str, component: str, name: str, stop: threading.Event) -> None:
    """Repeats the step while this process leads, until stop is set. A forked worker calls this after the fork."""
    servers = os.environ.get("JOURNALD_SERVER", "http://127.0.0.1:8086").split(",")
    token_file, tls = os.environ.get("JOURNALD_TOKEN_FILE"), ssl.create_default_context()
    me = {"candidate": name, "incarnation": os.urandom(16).hex()}  # drawn here, so that no two forks share it
    lock, done = threading.Lock(), threading.Event()
    epoch, working_for, deadline, kill_at = 0, 0, 0.0, 0.0  # working_for is the epoch of the running step

    def leads() -> bool:
        return time.monotonic() < deadline and not stop.is_set()

    def post(route: str, **fields: object) -> Any:
        url = f"{servers[0]}/v1/groups/{group}/components/{component}/{route}"
        try:
            headers = {"Authorization": "Bearer " + Path(token_file).read_text().strip()} if token_file else {}
            try:
                return json.load(urlopen(Request(url, json.dumps(me | fields).encode(), headers), timeout=2.5, context=tls))
            except HTTPError as refusal:
                raise OSError(refusal.read().decode().strip()) from refusal
        except Exception as error:
            print(url, error, file=sys.stderr)
            servers[:] = servers[1:] + servers[:1]

    def campaign(cursor: str = "", logged: str = "") -> None:
        nonlocal epoch, deadline, kill_at
        while not done.is_set():
            with lock:
                sent = time.monotonic()
                claimed = epoch if sent < deadline else working_for  # 0 lets a standby start
            if answer := post("campaign", address=f"http://{name}:8080", cursor=cursor, epoch=claimed, waitMs=1000):
                with lock:
                    cursor, epoch, deadline = answer["cursor"], answer["epoch"], sent + answer["validForMs"] / 1000
                    if epoch:
                        kill_at = sent + 1.4 * answer["validForMs"] / 1000  # the lease ends at 1.5
                if (note := "; ".join(answer[key] for key in ("reason", "warning") if key in answer)) and note != logged:
                    print(note, file=sys.stderr)
                logged = note
            time.sleep(answer["askAgainInMs"] / 1000 if answer else 0.2)

    def watchdog() -> None:
        while not done.wait(0.05):
            if working_for and time.monotonic() > kill_at:
                try:
                    print("exiting, since the step would outlast the lease", file=sys.stderr, flush=True)
                finally:
                    os._exit(1)

    for task in campaign, watchdog:
        threading.Thread(target=task, daemon=True).start()
    try:
        while not stop.is_set():
            with lock:
                working_for = epoch if leads() else 0
            if working_for:
                step(name, working_for, leads)
            working_for = 0
            time.sleep(0.1)
    finally:
        done.set()
        any(post("resign", reason="failed" if working_for else "shutdown") for _ in range(len(servers)))

if __name__ == "__main__":
    if len(sys.argv) != 4:
        sys.exit(__doc__)
    stopping = threading.Event()
    for number in signal.SIGINT, signal.SIGTERM:
        signal.signal(number, lambda *_: stopping.set())
    lead(sys.argv[1], sys.argv[2], sys.argv[3], stopping)
