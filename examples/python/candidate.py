"""Works while journald elects it: python3 candidate.py GROUP COMPONENT NAME"""
import json
import os
import signal
import ssl
import sys
import threading
import time
from pathlib import Path
from typing import Any
from urllib.error import HTTPError
from urllib.request import Request, urlopen

if len(sys.argv) != 4:
    sys.exit(__doc__)
group, component, name = sys.argv[1:]
servers = os.environ.get("JOURNALD_SERVER", "http://127.0.0.1:8086").split(",")
token_file, tls = os.environ.get("JOURNALD_TOKEN_FILE"), ssl.create_default_context()
me = {"candidate": name, "incarnation": os.urandom(16).hex()}
lock, epoch, deadline = threading.Lock(), 0, 0.0  # a step of work holds the lock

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
        servers.append(servers.pop(0))

def campaign(cursor: str = "", logged: str = "") -> None:
    global epoch, deadline
    while True:
        with lock:
            sent = time.monotonic()
            working_for = epoch if sent < deadline else 0
        if answer := post("campaign", address=f"http://{name}:8080", cursor=cursor, epoch=working_for, waitMs=1000):
            with lock:
                cursor, epoch, deadline = answer["cursor"], answer["epoch"], sent + answer["validForMs"] / 1000
            if (note := "; ".join(answer[key] for key in ("reason", "warning") if key in answer)) and note != logged:
                print(note, file=sys.stderr)
            logged = note
        time.sleep(answer["askAgainInMs"] / 1000 if answer else 0.2)

signal.signal(signal.SIGTERM, signal.default_int_handler)
threading.Thread(target=campaign, daemon=True).start()
try:
    while True:
        with lock:
            if time.monotonic() < deadline:  # one short step of your work
                print(f"{time.time():.3f} {name} works in epoch {epoch}", flush=True)
        time.sleep(0.1)
except KeyboardInterrupt:
    lock.acquire()  # ends the campaign
    any(post("resign") for _ in range(len(servers)))
