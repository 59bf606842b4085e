# Three faultline hosts with mutual TLS and the Redis port.  After `make image`, run one of:
#
#     docker compose -p faultline up -d
#     podman-compose -p faultline up -d
#
# No port is published.  "Containers" in man/guide/operations.md shows how to connect a client and to restore a backup.
name: faultline

x-host: &host
  image: ${FAULTLINE_IMAGE:-localhost/faultline}
  user: ${FAULTLINE_USER:-10001:10001}
  # Each host takes its name from its hostname.
  environment:
    FAULTLINE_SETTING_HOST: |-
      n1 n1
      n2 n2
      n3 n3
    FAULTLINE_SETTING_REDIS_PORT: "6379"
    FAULTLINE_SETTING_HTTP_PORT: "7002"
    # The three hosts share the machine's memory.  Remove this percentage if you give each a `mem_limit`.
    FAULTLINE_MEMORY_SHARE: "30"
  depends_on:
    certs:
      condition: service_completed_successfully
  # podman-compose 1.0 ignores that condition, so the host also waits for its certificate.
  command:
    - sh
    - -c
    - trap 'exit 143' TERM; until [ -e /etc/faultline/certs/own.pem ]; do sleep 0.2; done; exec faultline-host run
  restart: unless-stopped
  stop_grace_period: 30s
  read_only: true
  tmpfs: ["/run:mode=1777", "/tmp:mode=1777"]
  cap_drop: [ALL]
  security_opt: [no-new-privileges]

services:
  # Issues the missing certificates, and exits.  Only this service mounts the keys of the certificate authorities.
  # It runs as root, because container engines differ in the owner that they give a new volume.
  certs:
    image: ${FAULTLINE_IMAGE:-localhost/faultline}
    user: "0"
    command: [compose-certs, hosts]
    read_only: true
    cap_drop: [ALL]
    cap_add: [DAC_OVERRIDE]
    security_opt: [no-new-privileges]
    volumes:
      - authority:/authority
      - n1-certs:/hosts/n1
      - n2-certs:/hosts/n2
      - n3-certs:/hosts/n3

  n1:
    <<: *host
    hostname: n1
    volumes:
      - n1-data:/var/lib/faultline
      - n1-certs:/etc/faultline/certs:ro
      - backups:/var/backups/faultline

  n2:
    <<: *host
    hostname: n2
    volumes:
      - n2-data:/var/lib/faultline
      - n2-certs:/etc/faultline/certs:ro
      - backups:/var/backups/faultline

  n3:
    <<: *host
    hostname: n3
    volumes:
      - n3-data:/var/lib/faultline
      - n3-certs:/etc/faultline/certs:ro
      - backups:/var/backups/faultline

volumes:
  authority:
  backups:
  n1-certs:
  n1-data:
  n2-certs:
  n2-data:
  n3-certs:
  n3-data:
