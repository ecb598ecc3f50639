#!/bin/sh
# Lays out the root file system of the image: the executable, the libraries that it loads, its user and its directories.
# The Dockerfile runs it on Debian: image-root.sh EXECUTABLE DIRECTORY
set -eu
executable=$1
root=$2

install -D -m 0755 "$executable" "$root/usr/local/bin/corral"
ln -s corral "$root/usr/local/bin/zkCli.sh"
ln -s corral "$root/usr/local/bin/zkServer.sh"

# The Kerberos library is loaded on demand, so ldd does not list it for the executable.
gssapi=$(dpkg-query --listfiles libgssapi-krb5-2 | grep '/libgssapi_krb5\.so\.2$')
# Debian's own libraries come first. The image would not find a newer compiler's, which lie elsewhere.
for library in $(LD_LIBRARY_PATH="/lib/$(uname -m)-linux-gnu" ldd "$executable" "$gssapi" | grep -o '/[^ :]*\.so[^ :]*'); do
  install -D -m 0755 "$library" "$root$library"
done

# Scanners learn from these files which versions of the libraries are inside.
install -D -m 0644 /etc/os-release "$root/etc/os-release"
mkdir -p "$root/var/lib/dpkg/status.d"
for package in libc6 libatomic1 libgcc-s1 libstdc++6 libgssapi-krb5-2 libkrb5-3 libk5crypto3 libkrb5support0 libcom-err2 libkeyutils1; do
  dpkg-query --status "$package" > "$root/var/lib/dpkg/status.d/$package"
  install -D -m 0644 "/usr/share/doc/$package/copyright" "$root/usr/share/doc/$package/copyright"
done

printf '%s\n' 'root:x:0:0::/:/sbin/nologin' 'corral:x:1000:1000::/tmp:/sbin/nologin' > "$root/etc/passwd"
printf '%s\n' 'root:x:0:' 'corral:x:1000:' > "$root/etc/group"
echo 'hosts: files dns' > "$root/etc/nsswitch.conf"

install -d -m 0755 "$root/etc/corral" "$root/bitnami"
install -d -m 1777 "$root/tmp"
# Group 0 may write too: it is the group of Bitnami's user 1001, and of OpenShift's arbitrary user ids.
for dir in conf data datalog logs bitnami/zookeeper; do
  install -d -o 1000 -g 0 -m 0775 "$root/$dir"
done
