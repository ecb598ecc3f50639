#!/bin/sh
# Runs in a chroot of a minimal Debian, and makes it bootable. The arguments name scripts in /opt that install more.
set -eu
[ "$0" = /opt/prepare.sh ] || { echo 'This script overwrites /etc, so only image.ts may run it.' >&2; exit 2; }
export DEBIAN_FRONTEND=noninteractive
printf '#!/bin/sh\nexit 101\n' > /usr/sbin/policy-rc.d
chmod +x /usr/sbin/policy-rc.d
mkdir -p /var/cache/apt/archives/partial
apt-get update -q
apt-get install -y -q --no-install-recommends kmod socat udev
for script in "$@"; do sh "/opt/$script"; done

# This kernel has NVMe and ext4 built in, so it needs no initramfs.
cd /tmp
package=$(apt-cache depends linux-image-cloud-amd64 | sed -n 's/.*Depends: //p')
apt-get download "$package"
dpkg -x ./*.deb kernel
mv kernel/boot/vmlinuz-* /vmlinuz
mv kernel/lib/modules /lib/
depmod "${package#linux-image-}"
apt-get clean
rm -r /tmp/* /var/lib/apt/lists/* /usr/sbin/policy-rc.d

echo guest > /etc/hostname
echo '127.0.0.1 localhost guest' > /etc/hosts
: > /etc/resolv.conf
# Without KVM, a busy machine can miss the default timeouts.
echo '/dev/vda /var/lib/corral auto x-systemd.device-timeout=0 0 0' > /etc/fstab
echo 'DefaultTimeoutStartSec=15min' >> /etc/systemd/system.conf
cat > /etc/systemd/system/shell.service << EOF
[Service]
ExecStart=/bin/sh /opt/shell.sh
[Install]
WantedBy=multi-user.target
EOF
# Probing all other devices would take a third of the boot.
mkdir /etc/systemd/system/systemd-udev-trigger.service.d
cat > /etc/systemd/system/systemd-udev-trigger.service.d/few.conf << EOF
[Service]
ExecStart=
ExecStart=udevadm trigger --action=add -s pci -s virtio -s virtio-ports -s block
EOF
systemctl enable shell
systemctl mask getty.target timers.target e2scrub_reap.service
