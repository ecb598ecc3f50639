"""kazoo's part of logins.full.test.ts, which describes input and output, and of kerberos.full.test.ts."""

import os
import ssl
import sys

from kazoo.client import KazooClient
from kazoo.exceptions import AuthFailedError, ConnectionLoss, SessionExpiredError
from kazoo.security import CREATOR_ALL_ACL

wrap_socket = ssl.SSLContext.wrap_socket


def options(kind, first, second):
    if kind == "GSSAPI":
        os.environ["KRB5CCNAME"] = first
        return {"sasl_options": {"mechanism": "GSSAPI"}}
    if kind == "SASL":
        return {"sasl_options": {"mechanism": "DIGEST-MD5", "username": first, "password": second}}

    # kazoo has no option for the version.
    def wrap(context, *args, **kwargs):
        context.minimum_version = context.maximum_version = ssl.TLSVersion[kind.replace(".", "_")]
        return wrap_socket(context, *args, **kwargs)

    ssl.SSLContext.wrap_socket = wrap
    own = {} if second == "-" else {"certfile": second, "keyfile": second}
    return {"use_ssl": True, "ca": first, **own}


def owner(zk):
    connected = zk.start_async()
    while not connected.wait(0.02):
        if not zk._connection._connection_routine.is_alive():
            return "refused"
    try:
        path = zk.create("/n", acl=CREATOR_ALL_ACL, ephemeral=True, sequence=True)
    except (AuthFailedError, ConnectionLoss, SessionExpiredError):
        return "refused"
    return ":".join(zk.get_acls(path)[0][0].id)


for line in sys.stdin:
    port, *rest = line.rstrip("\n").split("\t")
    host = "localhost" if rest[0] == "GSSAPI" else "127.0.0.1"
    client = KazooClient(f"{host}:{port}", timeout=40, connection_retry={"max_tries": 1}, **options(*rest))
    sys.stdout.write(f"=> {owner(client)}\n")
    client.stop()
    client.close()
