#!/bin/sh
# host-permissions.sh: faultline.service runs this script as root before it starts or reloads, because files that were
# copied to /etc/faultline belong to root.  The group faultline may read the settings.  Only the user faultline may read
# the host's key: the group has a client's rights, and the key would give it a host's.
set -e
chgrp -R faultline /etc/faultline
find /etc/faultline/ ! -type l ! -name 'own*.pem' -exec chmod u=rwX,g=rX,o= {} +
find /etc/faultline/ -type f -name 'own*.pem' -exec chmod 600 {} \; -exec chown -h faultline {} \;
