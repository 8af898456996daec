# Four validators and two rangers, each in its own container with its own address:
#   docker compose -f docker/compose.yaml up --wait
# JSON-RPC: http://localhost:8545 (cn1) to :8550 (rn2). `docker compose -f docker/compose.yaml down -v` deletes the chain.

x-node: &node
  image: firetower
  command: [run]
  volumes: [network:/var/lib/firetower]
  depends_on:
    prepare: { condition: service_completed_successfully }
  restart: unless-stopped
  stop_grace_period: 30s
  healthcheck:
    test: [CMD, firetower, ready]
    interval: 3s
    timeout: 6s
    start_period: 60s

services:
  prepare:
    image: firetower
    build:
      context: ..
      dockerfile: docker/Dockerfile
    volumes: [network:/var/lib/firetower]
    command: [prepare, --dir, net, --containers, --managed-by, docker/compose.yaml]

  cn1:
    <<: *node
    environment: { FIRETOWER_CONFIG: net/cn1/config.json }
    ports: ["127.0.0.1:8545:8545"]
  cn2:
    <<: *node
    environment: { FIRETOWER_CONFIG: net/cn2/config.json }
    ports: ["127.0.0.1:8546:8546"]
  cn3:
    <<: *node
    environment: { FIRETOWER_CONFIG: net/cn3/config.json }
    ports: ["127.0.0.1:8547:8547"]
  cn4:
    <<: *node
    environment: { FIRETOWER_CONFIG: net/cn4/config.json }
    ports: ["127.0.0.1:8548:8548"]
  rn1:
    <<: *node
    environment: { FIRETOWER_CONFIG: net/rn1/config.json }
    ports: ["127.0.0.1:8549:8549"]
  rn2:
    <<: *node
    environment: { FIRETOWER_CONFIG: net/rn2/config.json }
    ports: ["127.0.0.1:8550:8550"]

volumes:
  network:
