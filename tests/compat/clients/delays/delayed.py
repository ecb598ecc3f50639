"""Runs each load of the arguments in its own session (see delays.full.test.ts), and prints what happens to it."""
import os
import sys
import threading
import time

from kazoo.client import KazooClient
from kazoo.exceptions import ConnectionLoss, SessionExpiredError

hosts, timeout_ms, run_ms, *loads = sys.argv[1:]
answers = {load: [] for load in loads}


def say(line):
    os.write(1, f"{line}\n".encode())


def count_answer(load, call):
    if call.successful():
        answers[load].append(1)
    else:
        say(f"{load} {'failed' if isinstance(call.exception, (ConnectionLoss, SessionExpiredError)) else 'refused'}")


def run(zk, load):
    op, count, size = load.split(",")
    path, value = f"/{size}", bytes(int(size))
    for _ in range(int(count)):
        call = zk.set_async(path, value) if op == "set" else zk.get_async(path)
        call.rawlink(lambda done: count_answer(load, done))
        if op == "wait":
            call.wait()


clients = {load: KazooClient(hosts, int(timeout_ms) / 1000, auth_data=[("digest", f"kazoo {load}:x")]) for load in loads}
for load, zk in clients.items():
    zk.start(60)
    zk.add_listener(lambda state, load=load: say(f"{load} disconnected"))
for load, zk in clients.items():
    threading.Thread(target=run, args=(zk, load), daemon=True).start()
time.sleep(int(run_ms) / 1000)
for load in loads:
    say(f"{load} answered {len(answers[load])}")
os._exit(0)
