// Named sessions of Apache's client, driven by day.ts. Each holds an ephemeral node and every kind of watch, and
// retries after a lost connection. `report` prints what they have lost.

import static org.apache.zookeeper.CreateMode.*;
import static org.apache.zookeeper.ZooDefs.Ids.OPEN_ACL_UNSAFE;

import java.net.InetSocketAddress;
import java.util.*;
import java.util.concurrent.*;
import org.apache.zookeeper.*;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.client.*;

public class Application {
  static final Map<String, Client> clients = new TreeMap<>();
  static final Set<String> losses = new ConcurrentSkipListSet<>();
  static final Set<String> acknowledged = new HashSet<>();
  static final Set<String> awaitedNodes = new HashSet<>();
  static final byte[] empty = {};
  static int serial;

  /** The default shuffles the servers, but a row must know where a client is. */
  static class InOrder implements HostProvider {
    final List<InetSocketAddress> servers;
    int tries;

    InOrder(String hosts) { servers = new ConnectStringParser(hosts).getServerAddresses(); }
    public int size() { return servers.size(); }
    public void onConnected() {}
    public boolean updateServerList(Collection<InetSocketAddress> all, InetSocketAddress current) { return false; }

    public InetSocketAddress next(long spinDelay) {
      var server = servers.get(tries++ % size());
      return new InetSocketAddress(server.getHostString(), server.getPort());
    }
  }

  static class Client implements Watcher {
    final String name;
    final ZooKeeper zk;
    final Set<String> awaitedEvents = ConcurrentHashMap.newKeySet();

    Client(String name, String hosts, int timeoutMs) throws Exception {
      this.name = name;
      zk = new ZooKeeper(hosts, timeoutMs, this, false, new InOrder(hosts));
      zk.create("/owner-" + name, empty, OPEN_ACL_UNSAFE, EPHEMERAL);
      zk.getData("/config", true, null);
      zk.getChildren("/awaited", true);
      zk.addWatch("/services", AddWatchMode.PERSISTENT_RECURSIVE);
      awaitedEvents.addAll(List.of("NodeDataChanged /config", "NodeChildrenChanged /awaited", "NodeCreated /services/a"));
      watch(1);
    }

    public void process(WatchedEvent event) {
      if (event.getState() == Event.KeeperState.Disconnected) lose("connection");
      awaitedEvents.remove(event.getType() + " " + event.getPath());
    }

    void lose(String what) { losses.add(what + " of the " + name + "'s client"); }

    /** Repeats the request until it is answered, and returns whether it has succeeded. */
    boolean attempt(String what, Callable<?> request) throws Exception {
      for (boolean isRetry = false; ; isRetry = true) {
        try {
          request.call();
          return true;
        } catch (KeeperException error) {
          if (error.code() == Code.CONNECTIONLOSS) continue;
          if (error.code() == Code.NODEEXISTS && isRetry) return true;
          lose(error.code() == Code.SESSIONEXPIRED ? "session" : what + " (" + error.code() + ")");
          return false;
        }
      }
    }

    void watch(int count) throws Exception {
      while (count-- > 0) {
        String path = "/awaited/" + serial++;
        if (!attempt("new watches", () -> zk.exists(path, true))) continue;
        awaitedNodes.add(path);
        awaitedEvents.add("NodeCreated " + path);
      }
    }

    /** The bytes only grow the log. An empty node is the receipt of each write. */
    void write(int count, int bytes, int everyMs) throws Exception {
      long began = System.nanoTime();
      for (int done = 1; done <= count; done++) {
        String path = "/written/" + serial++;
        var ops = List.of(create(path), Op.setData("/written", random(bytes), -1));
        if (attempt("new writes", () -> zk.multi(ops))) acknowledged.add(path);
        TimeUnit.NANOSECONDS.sleep(began + done * everyMs * 1_000_000L - System.nanoTime());
      }
    }

    void grow(int count, int bytes) throws Exception {
      while (count-- > 0) {
        String path = "/grown/" + serial++;
        if (attempt("new nodes", () -> zk.create(path, random(bytes), OPEN_ACL_UNSAFE, PERSISTENT))) acknowledged.add(path);
      }
    }

    void shrink(int count) throws Exception {
      for (String child : zk.getChildren("/grown", false).subList(0, count)) {
        zk.delete("/grown/" + child, -1);
        acknowledged.remove("/grown/" + child);
      }
    }
  }

  static Op create(String path) { return Op.create(path, empty, OPEN_ACL_UNSAFE, PERSISTENT); }

  static byte[] random(int count) {
    byte[] bytes = new byte[count];
    new Random(serial).nextBytes(bytes);
    return bytes;
  }

  static ZooKeeper connect(String host) throws Exception { return new ZooKeeper(host, 40_000, event -> {}); }

  /** Callbacks and events share a queue, so all earlier events have been delivered when this returns. */
  static Void sync(ZooKeeper zk) throws Exception {
    var result = new CompletableFuture<Code>();
    zk.sync("/", (code, path, context) -> result.complete(Code.get(code)), null);
    if (result.get() != Code.OK) throw KeeperException.create(result.get());
    return null;
  }

  static void setUp(String host) throws Exception {
    try (var zk = connect(host)) {
      zk.multi(List.of(create("/config"), create("/awaited"), create("/services"), create("/written"), create("/grown")));
    }
  }

  static void report(String[] hosts) throws Exception {
    // Persistent watches miss the changes that happen while their client is away.
    for (Client client : clients.values()) client.attempt("reads", () -> sync(client.zk));
    try (var zk = connect(hosts[0])) {
      var ops = new ArrayList<>(List.of(Op.setData("/config", empty, -1), create("/services/a")));
      for (String path : awaitedNodes) ops.add(create(path));
      zk.multi(ops);
    }
    for (String host : hosts) inspect(host);
    for (Client client : clients.values())
      if (client.attempt("reads", () -> sync(client.zk)) && !client.awaitedEvents.isEmpty()) client.lose("watch events");
    for (String loss : losses) System.out.println("@lost " + loss);
  }

  static void inspect(String host) throws Exception {
    try (var zk = connect(host)) {
      sync(zk);
      var missing = new HashSet<>(acknowledged);
      for (String parent : List.of("/written", "/grown"))
        for (String child : zk.getChildren(parent, false)) missing.remove(parent + "/" + child);
      if (!missing.isEmpty()) losses.add("acknowledged writes");
      for (Client client : clients.values()) if (zk.exists("/owner-" + client.name, false) == null) client.lose("session");
    }
  }

  public static void main(String[] args) {
    try {
      for (Scanner input = new Scanner(System.in); input.hasNext(); System.out.println("@done")) {
        String verb = input.next(), subject = input.next();
        switch (verb) {
          case "setUp" -> setUp(subject);
          case "open" -> clients.put(subject, new Client(subject, input.next(), input.nextInt()));
          case "close" -> clients.remove(subject).zk.close();
          case "watch" -> clients.get(subject).watch(input.nextInt());
          case "write" -> clients.get(subject).write(input.nextInt(), input.nextInt(), input.nextInt());
          case "grow" -> clients.get(subject).grow(input.nextInt(), input.nextInt());
          case "shrink" -> clients.get(subject).shrink(input.nextInt());
          case "report" -> report(subject.split(","));
          default -> throw new IllegalArgumentException(verb);
        }
      }
    } catch (Throwable error) {
      error.printStackTrace();
    }
    Runtime.getRuntime().halt(1);
  }
}
