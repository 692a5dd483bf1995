# The monitor for a server. packages/rpm.ts defines `staged`, `scripts` and `project_version`.
Name:     traffic-monitor-ts
Version:  %{project_version}
Release:  1
Summary:  Apache Traffic Control's Traffic Monitor, in TypeScript
License:  Apache-2.0
Requires(pre):  shadow-utils
Requires(post): systemd, coreutils

# Nothing is compiled here, and the bundled files must stay unmodified.
%global debug_package %{nil}
%global __os_install_post %{nil}
%global _build_id_links none

%description
Polls the caches of a CDN and reports to Traffic Routers which of them are available. It reads the configuration of the
Go Traffic Monitor, which may stay installed: starting one of the two services stops the other.

%install
cp -a %{staged}/. %{buildroot}/

%files
%defattr(-,root,root,755)
/usr/bin/traffic-monitor*
/usr/libexec/%{name}
/usr/share/%{name}
/usr/lib/systemd/system/%{name}*.service

%pre
%include %{scripts}/before-install

%post
%include %{scripts}/after-install

%preun
%include %{scripts}/before-removal

%postun
%include %{scripts}/after-removal

# The Go monitor runs as root, so root must rotate its logs. Its newer packages have moved the logs: a reload opens them
# at the new place.
%triggerin -- traffic_monitor
sed -i '/^ *su traffic_monitor traffic_monitor$/d' /etc/logrotate.d/traffic_monitor || :
if systemctl is-active --quiet %{name}; then systemctl reload %{name} || :; fi

# Removing the Go monitor's package also removes the configuration, which this monitor still uses. So it is copied to a
# folder that only root can write to: elsewhere, the monitor could make root follow a link. The folders `kept` keep rpm
# from removing `conf` and `backup`: the running monitor would not see new folders of the same name.
%triggerun -- traffic_monitor
if [ "$2" -eq 0 ]; then
  install -d -m 700 /var/lib/%{name}
  mkdir -p /opt/traffic_monitor/conf/kept /opt/traffic_monitor/backup/kept
  cp -p /opt/traffic_monitor/conf/*.cfg /etc/logrotate.d/traffic_monitor /var/lib/%{name} || :
fi

%triggerpostun -- traffic_monitor
if [ "$2" -eq 0 ]; then
  cp -pn /var/lib/%{name}/*.cfg /opt/traffic_monitor/conf &&
    cp -pn /var/lib/%{name}/traffic_monitor /etc/logrotate.d &&
    rm -r /var/lib/%{name} || :
  rmdir /opt/traffic_monitor/conf/kept /opt/traffic_monitor/backup/kept || :
  mkdir -p /opt/traffic_monitor/var
  [ -e /opt/traffic_monitor/var/log ] || ln -s /var/log/traffic_monitor /opt/traffic_monitor/var/log
  # The logs belong to the monitor's user, not to root.
  rotation=/etc/logrotate.d/traffic_monitor
  grep -q 'su traffic_monitor' $rotation || sed -i 's/{$/{\n        su traffic_monitor traffic_monitor/' $rotation || :
fi
