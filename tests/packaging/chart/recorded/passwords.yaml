ConfigMap/corral > data:
  zoo.cfg > added:
    - quorum.auth.enableSasl=true
    - quorum.auth.learnerRequireSasl=true
    - quorum.auth.serverRequireSasl=true
    - sessionRequireClientSASLAuth=true
  client-users: ann,bob
  member-user: member
Secret/corral-auth > data:
  super-password: mine
  quorum-learner-password: (random)
  server-password: 'one,t"w: o'
  server-users: ann,bob
StatefulSet/corral > spec > template > spec > volumes > config > projected > sources > added:
  - secret:
      name: corral-auth
      items: [ { key: server-password, path: client-passwords }, { key: server-users, path: client-users } ]
  - { secret: { name: corral-auth, items: [ { key: quorum-learner-password, path: member-password } ] } }
