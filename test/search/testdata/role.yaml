# The search sets the name, the address, the checks and the hooks.
group: shop
components: [web]
candidate: a
address: a:80
role: {kind: http, period: 4s, revision: 'term (\d+)', settings: {url: "http://program/"}}
