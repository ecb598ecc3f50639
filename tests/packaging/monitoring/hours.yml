# The rules that look back for days. There is a sample every hour, and `0+3600x50` is a backup every hour.
rule_files: [../../../deploy/monitoring/prometheus.rules.yml]
evaluation_interval: 1h
tests:
  - name: no backups are set up
    interval: 1h
    input_series:
      - { series: 'up{job="corral",instance="a1",ensemble="a"}', values: '1x50' }
    promql_expr_test:
      - expr: count by (ensemble) (ALERTS{alertname="CorralBackupStale",alertstate="firing"})
        eval_time: 50h
        exp_samples: []
      - expr: count by (alertname, ensemble) (ALERTS{alertstate="firing"})
        eval_time: 25h
        exp_samples: []
      - expr: count by (alertname, ensemble) (ALERTS{alertstate="firing"})
        eval_time: 27h
        exp_samples: [{ labels: '{alertname="CorralBackupMissing",ensemble="a"}', value: 1 }]

  - name: the job has another name
    interval: 1h
    input_series:
      - { series: 'up{job="zookeeper",instance="a1",ensemble="a"}', values: '1x5' }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 2h
        exp_samples: [{ labels: '{alertname="CorralNotMonitored"}', value: 1 }]

  - name: backups reach only one of the members that they once used
    interval: 1h
    input_series:
      - { series: 'up{job="corral",instance="a1",ensemble="a"}', values: '1x50' }
      - { series: 'up{job="corral",instance="a2",ensemble="a"}', values: '1x50' }
      - { series: 'up{job="corral",instance="a3",ensemble="a"}', values: '1x50' }
      - { series: 'backup_last_success_timestamp_seconds{job="corral",instance="a1",ensemble="a"}', values: '0x50' }
      - {
          series: 'backup_last_success_timestamp_seconds{job="corral",instance="a2",ensemble="a"}',
          values: '0+3600x50',
        }
    promql_expr_test:
      - expr: count by (ensemble) (ALERTS{alertname=~"CorralBackup.*",alertstate="firing"})
        eval_time: 50h
        exp_samples: []

  - name: backups of one ensemble stop, and resume
    interval: 1h
    input_series:
      - { series: 'up{job="corral",instance="a1",ensemble="a"}', values: '1x50' }
      - { series: 'up{job="corral",instance="b1",ensemble="b"}', values: '1x50' }
      - {
          series: 'backup_last_success_timestamp_seconds{job="corral",instance="a1",ensemble="a"}',
          values: '0x39 144000x10',
        }
      - {
          series: 'backup_last_success_timestamp_seconds{job="corral",instance="b1",ensemble="b"}',
          values: '0+3600x50',
        }
    promql_expr_test:
      - expr: count by (ensemble) (ALERTS{alertname="CorralBackupStale",alertstate="firing"})
        eval_time: 26h
        exp_samples: []
      - expr: count by (ensemble) (ALERTS{alertname="CorralBackupStale",alertstate="firing"})
        eval_time: 27h
        exp_samples: [{ labels: '{ensemble="a"}', value: 1 }]
      - expr: count by (ensemble) (ALERTS{alertname="CorralBackupStale",alertstate="firing"})
        eval_time: 40h
        exp_samples: []

  - name: the server that knew of the last backup is replaced
    interval: 1h
    input_series:
      - { series: 'up{job="corral",instance="old",ensemble="a"}', values: '1x5 stale' }
      - {
          series: 'backup_last_success_timestamp_seconds{job="corral",instance="old",ensemble="a"}',
          values: '0x5 stale',
        }
      - { series: 'up{job="corral",instance="new",ensemble="a"}', values: '_x6 1x400' }
    promql_expr_test:
      - expr: count by (ensemble) (ALERTS{alertname="CorralBackupStale",alertstate="firing"})
        eval_time: 10h
        exp_samples: []
      - expr: count by (ensemble) (ALERTS{alertname="CorralBackupStale",alertstate="firing"})
        eval_time: 27h
        exp_samples: [{ labels: '{ensemble="a"}', value: 1 }]
      - expr: count by (ensemble) (ALERTS{alertname="CorralBackupStale",alertstate="firing"})
        eval_time: 14d
        exp_samples: [{ labels: '{ensemble="a"}', value: 1 }]
      - expr: count by (ensemble) (ALERTS{alertname="CorralBackupStale",alertstate="firing"})
        eval_time: 15d
        exp_samples: []
      - expr: count by (ensemble) (ALERTS{alertname="CorralBackupMissing",alertstate="firing"})
        eval_time: 16d
        exp_samples: [{ labels: '{ensemble="a"}', value: 1 }]

  - name: the ensemble is retired
    interval: 1h
    input_series:
      - { series: 'up{job="corral",instance="a1",ensemble="a"}', values: '1x5 stale' }
      - {
          series: 'backup_last_success_timestamp_seconds{job="corral",instance="a1",ensemble="a"}',
          values: '0x5 stale',
        }
    promql_expr_test:
      - expr: count by (ensemble) (ALERTS{alertname="CorralBackupStale",alertstate="firing"})
        eval_time: 30h
        exp_samples: []

  - name: an ensemble whose targets have vanished is down for a day
    interval: 1h
    input_series:
      - { series: 'up{job="corral",instance="a1",ensemble="a"}', values: '1 stale' }
      - { series: 'up{job="corral",instance="b1",ensemble="b"}', values: '1x30' }
    promql_expr_test:
      - expr: count by (alertname, ensemble) (ALERTS{severity="critical",alertstate="firing"})
        eval_time: 2h
        exp_samples: [{ labels: '{alertname="CorralAllServersDown",ensemble="a"}', value: 1 }]
      - expr: count by (alertname, ensemble) (ALERTS{severity="critical",alertstate="firing"})
        eval_time: 23h
        exp_samples: [{ labels: '{alertname="CorralAllServersDown",ensemble="a"}', value: 1 }]
      - expr: count by (alertname, ensemble) (ALERTS{severity="critical",alertstate="firing"})
        eval_time: 25h
        exp_samples: []
