# Installs and removes files, user and service as the package of the Go Traffic Monitor 8.1 does; the program only says its name.
Name:     traffic_monitor
Version:  8.1.0
Release:  1
Summary:  Fake Go Traffic Monitor for tests
License:  Apache-2.0
AutoReqProv: no
%global debug_package %{nil}
%global __os_install_post %{nil}
%global _build_id_links none

%description
%{summary}

%install
cp -a %{staged}/. %{buildroot}/

%files
%defattr(644, traffic_monitor, traffic_monitor, 755)
%config(noreplace) %attr(600, traffic_monitor, traffic_monitor) /opt/traffic_monitor/conf/traffic_monitor.cfg
%config(noreplace) %attr(600, traffic_monitor, traffic_monitor) /opt/traffic_monitor/conf/traffic_ops.cfg
%config(noreplace) %attr(644, root, root) /etc/logrotate.d/traffic_monitor
%dir /opt/traffic_monitor
%dir /opt/traffic_monitor/conf
%dir /opt/traffic_monitor/var
/opt/traffic_monitor/var/log
%dir /var/log/traffic_monitor
%attr(600, traffic_monitor, traffic_monitor) /opt/traffic_monitor/static/*
%attr(755, traffic_monitor, traffic_monitor) /opt/traffic_monitor/bin/*
%attr(755, traffic_monitor, traffic_monitor) /etc/init.d/traffic_monitor

%pre
getent group traffic_monitor >/dev/null || groupadd -g 423 traffic_monitor
getent passwd traffic_monitor >/dev/null || useradd -g traffic_monitor -u 423 -d /opt/traffic_monitor -M traffic_monitor

%post
systemctl daemon-reload

%preun
if [ "$1" = "0" ]; then /etc/init.d/traffic_monitor stop || :; fi
