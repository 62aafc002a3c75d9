# The agent's file for Spark. Replace host-1 and 10.0.0.1 on each host.
#
# A standalone master wins its latch in ZooKeeper up to a minute before it can work, so the agent reads the master's
# status instead of the latch. A master can't be told to step down, so stop it to move the leadership. This URL needs
# Spark 4. With `spark.ssl.enabled`, use the HTTPS port, and name the CA in `ca`.
group: batch
components: [spark]
candidate: host-1
address: spark://10.0.0.1:7077
role: {kind: http, settings: {url: "http://127.0.0.1:8080/json/status", contains: ALIVE}}
