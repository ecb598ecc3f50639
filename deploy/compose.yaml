# Three members on one machine. Build the image first, as docs/guide/operate/image.md shows.
# Each member prints the address of its console. Clients connect to 127.0.0.1:2181,127.0.0.1:2182,127.0.0.1:2183.
name: corral

x-member: &member
  image: corral:0.6.0
  read_only: true
  # The executable loads its native addon from here, and Docker's default is noexec.
  tmpfs: ['/tmp:exec']
  restart: unless-stopped

x-servers: &servers server.1=zoo1:2888:3888;2181 server.2=zoo2:2888:3888;2181 server.3=zoo3:2888:3888;2181

services:
  zoo1:
    <<: *member
    hostname: zoo1
    command: server --console write --console-link 8081
    environment: { ZOO_MY_ID: '1', ZOO_SERVERS: *servers }
    ports: ['127.0.0.1:2181:2181', '127.0.0.1:8081:8080']
    volumes: ['data1:/data', 'datalog1:/datalog']
  zoo2:
    <<: *member
    hostname: zoo2
    command: server --console write --console-link 8082
    environment: { ZOO_MY_ID: '2', ZOO_SERVERS: *servers }
    ports: ['127.0.0.1:2182:2181', '127.0.0.1:8082:8080']
    volumes: ['data2:/data', 'datalog2:/datalog']
  zoo3:
    <<: *member
    hostname: zoo3
    command: server --console write --console-link 8083
    environment: { ZOO_MY_ID: '3', ZOO_SERVERS: *servers }
    ports: ['127.0.0.1:2183:2181', '127.0.0.1:8083:8080']
    volumes: ['data3:/data', 'datalog3:/datalog']

volumes:
  data1:
  datalog1:
  data2:
  datalog2:
  data3:
  datalog3:
