# The agent's file for MongoDB. Replace host-1 and 10.0.0.1 on each host.
#
# The command needs the Python driver `pymongo`. A new primary can take seconds to commit its first majority write, and
# the command reports it as the leader only then, unless the set has an arbiter, where no such write may be possible.
# `onYield` keeps the member out of elections for an hour, or until `onFit`, so that a higher priority does not bring it
# back. The query needs no user. If authentication is on, the hooks need a user with the role `clusterManager`, so set
# `MONGO_URL` to `mongodb://USER:PASSWORD@127.0.0.1`. Each query starts Python and adds a few kilobytes to mongod's log,
# so a longer `period` may suit you.
group: orders
components: [mongodb]
candidate: host-1
address: 10.0.0.1:27017
role:
  kind: exec
  revision: 'term (\d+)'
  settings:
    command:
      - /usr/bin/python3
      - -c
      - |
        import os, socket, sys
        sys.excepthook = lambda _, error, __: (print(error, flush=True), os._exit(2 if isinstance(error, ConnectionRefusedError) else 3))
        socket.create_connection(("127.0.0.1", 27017)).close()
        import pymongo
        hello = pymongo.MongoClient(directConnection=True, serverSelectionTimeoutMS=500).admin.command("hello")
        if not hello["isWritablePrimary"]:
            print("secondary" if hello.get("secondary") else "neither primary nor secondary", flush=True)
            os._exit(1 if hello.get("secondary") else 2)
        term, committed = (hello["lastWrite"][key]["t"] for key in ("opTime", "majorityOpTime"))
        print("term", term, "has committed term", committed, flush=True)
        os._exit(0 if term == committed or hello.get("arbiters") else 1)
hooks:
  onYield:
    command:
      - /usr/bin/python3
      - -c
      - |
        import os, pymongo
        pymongo.MongoClient(os.getenv("MONGO_URL"), directConnection=True).admin.command("replSetStepDown", 3600)
  onFit:
    command:
      - /usr/bin/python3
      - -c
      - |
        import os, pymongo
        admin = pymongo.MongoClient(os.getenv("MONGO_URL"), directConnection=True).admin
        admin.command("hello")["isWritablePrimary"] or admin.command("replSetFreeze", 0)
