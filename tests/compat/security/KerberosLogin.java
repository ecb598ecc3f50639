// The Java client's part of kerberos.full.test.ts. Arguments: the server, then a JAAS section for each login.

import org.apache.zookeeper.*;
import org.apache.zookeeper.client.ZKClientConfig;

public class KerberosLogin {
  public static void main(String[] args) throws Exception {
    for (int at = 1; at < args.length; at++) {
      ZKClientConfig config = new ZKClientConfig();
      config.setProperty("zookeeper.sasl.clientconfig", args[at]);
      config.setProperty("zookeeper.sasl.client.canonicalize.hostname", "false");
      try (ZooKeeper zk = new ZooKeeper(args[0], 40000, event -> {}, config)) {
        String path = zk.create("/n", null, ZooDefs.Ids.CREATOR_ALL_ACL, CreateMode.EPHEMERAL_SEQUENTIAL);
        System.out.println("=> " + zk.getACL(path, null).get(0).getId().getId());
      } catch (KeeperException.ConnectionLossException | KeeperException.AuthFailedException refused) {
        System.out.println("=> refused");
      }
    }
    System.exit(0);
  }
}
