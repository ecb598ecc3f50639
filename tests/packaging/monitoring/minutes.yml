# Which critical alerts fire when servers stop. `1x9` is ten samples of 1.
rule_files: [../../../deploy/monitoring/prometheus.rules.yml]
evaluation_interval: 1m
tests:
  - name: all members of one ensemble are down, beside a healthy one
    interval: 1m
    input_series:
      - { series: 'up{job="corral",instance="a1",ensemble="a"}', values: '1x9 0x10 1x9' }
      - { series: 'up{job="corral",instance="a2",ensemble="a"}', values: '1x9 0x20' }
      - { series: 'up{job="corral",instance="b1",ensemble="b"}', values: '1x30' }
    promql_expr_test:
      - expr: count by (alertname, ensemble) (ALERTS{severity="critical",alertstate="firing"})
        eval_time: 9m
        exp_samples: []
      - expr: count by (alertname, ensemble) (ALERTS{severity="critical",alertstate="firing"})
        eval_time: 12m
        exp_samples: [{ labels: '{alertname="CorralAllServersDown",ensemble="a"}', value: 1 }]
      - expr: count by (alertname, ensemble) (ALERTS{severity="critical",alertstate="firing"})
        eval_time: 25m
        exp_samples: []

  - name: a standalone server without the label is down
    interval: 1m
    input_series:
      - { series: 'up{job="corral",instance="zk"}', values: '1x9 0x20' }
    promql_expr_test:
      - expr: count by (alertname, ensemble) (ALERTS{severity="critical",alertstate="firing"})
        eval_time: 12m
        exp_samples: [{ labels: '{alertname="CorralAllServersDown"}', value: 1 }]

  - name: a restart within a minute pages nobody
    interval: 1m
    input_series:
      - { series: 'up{job="corral",instance="zk"}', values: '1x9 0 1x20' }
    promql_expr_test:
      - expr: count by (alertname, ensemble) (ALERTS{severity="critical",alertstate="firing"})
        eval_time: 10m
        exp_samples: []
      - expr: count by (alertname, ensemble) (ALERTS{severity="critical",alertstate="firing"})
        eval_time: 11m
        exp_samples: []

  - name: a lost quorum with a survivor pages once
    interval: 1m
    input_series:
      - { series: 'up{job="corral",instance="a1",ensemble="a"}', values: '1x9 0x20' }
      - { series: 'up{job="corral",instance="a2",ensemble="a"}', values: '1x30' }
      - { series: 'quorum_size{job="corral",instance="a2",ensemble="a"}', values: '3x30' }
    promql_expr_test:
      - expr: count by (alertname, ensemble) (ALERTS{severity="critical",alertstate="firing"})
        eval_time: 20m
        exp_samples: [{ labels: '{alertname="CorralNoLeader",ensemble="a"}', value: 1 }]

  - name: all targets of one ensemble vanish from service discovery
    interval: 1m
    input_series:
      - { series: 'up{job="corral",instance="a1",ensemble="a"}', values: '1x9 stale' }
      - { series: 'up{job="corral",instance="b1",ensemble="b"}', values: '1x20' }
    promql_expr_test:
      - expr: count by (alertname, ensemble) (ALERTS{severity="critical",alertstate="firing"})
        eval_time: 12m
        exp_samples: [{ labels: '{alertname="CorralAllServersDown",ensemble="a"}', value: 1 }]

  - name: the only targets vanish
    interval: 1m
    input_series:
      - { series: 'up{job="corral",instance="a1",ensemble="a"}', values: '1x9 stale' }
    promql_expr_test:
      - expr: count by (alertname, ensemble) (ALERTS{severity="critical",alertstate="firing"})
        eval_time: 12m
        exp_samples: [{ labels: '{alertname="CorralAllServersDown",ensemble="a"}', value: 1 }]

  - name: a pod comes back under another address
    interval: 1m
    input_series:
      - { series: 'up{job="corral",instance="old",ensemble="a"}', values: '1x9 stale' }
      - { series: 'up{job="corral",instance="new",ensemble="a"}', values: '_x10 1x20' }
    promql_expr_test:
      - expr: count by (alertname, ensemble) (ALERTS{severity="critical",alertstate="firing"})
        eval_time: 20m
        exp_samples: []

  - name: a large reply warns for an hour, on its server only
    interval: 1m
    input_series:
      - { series: 'up{job="corral",instance="a1",ensemble="a"}', values: '1x200' }
      - { series: 'large_replies{job="corral",instance="a1"}', values: '0x9 1x80' }
      - { series: 'large_replies{job="corral",instance="a2"}', values: '0x90' }
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{severity="warning",alertstate="firing"})
        eval_time: 11m
        exp_samples: [{ labels: '{alertname="CorralLargeReplies",instance="a1"}', value: 1 }]
      - expr: count by (alertname, instance) (ALERTS{severity="warning",alertstate="firing"})
        eval_time: 75m
        exp_samples: []

  - name: a member that serves nobody warns after five minutes, and an election does not
    interval: 1m
    input_series:
      - { series: 'up{job="corral",instance="observer",ensemble="a"}', values: '1x200' }
      - { series: 'serving{job="corral",instance="observer"}', values: '1x9 0x10 1x9' }
      - { series: 'serving{job="corral",instance="voter"}', values: '1x9 0 0 1x20' }
    promql_expr_test:
      - expr: count by (alertname, instance, severity) (ALERTS{alertstate="firing"})
        eval_time: 11m
        exp_samples: []
      - expr: count by (alertname, instance, severity) (ALERTS{alertstate="firing"})
        eval_time: 16m
        exp_samples:
          [{ labels: '{alertname="CorralMemberNotServing",instance="observer",severity="warning"}', value: 1 }]
      - expr: count by (alertname, instance, severity) (ALERTS{alertstate="firing"})
        eval_time: 22m
        exp_samples: []

  - name: a client's certificate warns until it is renewed, also after that client has left
    interval: 1m
    input_series:
      - { series: 'up{job="corral",instance="renewed",ensemble="a"}', values: '1x200' }
      - { series: 'client_certificate_days_left{job="corral",instance="renewed"}', values: '29x9 365x60' }
      - { series: 'client_certificate_days_left{job="corral",instance="left"}', values: '3x2 stale' }
      - { series: 'client_certificate_days_left{job="corral",instance="fine"}', values: '30x70' }
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{severity="warning",alertstate="firing"})
        eval_time: 1m
        exp_samples:
          - { labels: '{alertname="CorralClientCertificateExpires",instance="renewed"}', value: 1 }
          - { labels: '{alertname="CorralClientCertificateExpires",instance="left"}', value: 1 }
      - expr: count by (alertname, instance) (ALERTS{severity="warning",alertstate="firing"})
        eval_time: 60m
        exp_samples: [{ labels: '{alertname="CorralClientCertificateExpires",instance="left"}', value: 1 }]
