"""etcd_lease.py SECONDS: holds one lease through each member, and fails if etcd revokes a lease early."""
import sys
import time

from etcd_client import Gateway, run

TTL_S = 3


def renew(gateway, lease, expiry):
    """Renews the lease until it expires or is revoked.  Returns the seconds that were left."""
    while True:
        time.sleep(0.4)
        sent = time.monotonic()
        reply = gateway.call("lease/keepalive", ID=lease)
        left = expiry - time.monotonic()
        if left <= 0 or (reply and "TTL" not in reply):
            return left
        if reply:
            expiry = sent + TTL_S


def hold_leases(member):
    gateway = Gateway(member, timeout=0.4)
    while True:
        sent = time.monotonic()
        if grant := gateway.call("lease/grant", TTL=TTL_S):
            left = renew(gateway, grant["ID"], sent + TTL_S)
            if left > 0:
                return f"lease revoked early: the lease that was renewed through {member} had {left:.1f} s left"
        time.sleep(0.4)


def write(member):
    """Keeps the disks in use, because a renewal writes nothing."""
    gateway = Gateway(member, timeout=0.4)
    while True:
        gateway.call("kv/put", key="a2V5")
        time.sleep(1)


run(float(sys.argv[1]), hold_leases, write)
