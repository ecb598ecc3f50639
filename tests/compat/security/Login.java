// The Java client's part of logins.full.test.ts, which describes input and output.

import java.util.Map;
import java.util.Scanner;
import javax.security.auth.login.AppConfigurationEntry;
import javax.security.auth.login.Configuration;
import org.apache.zookeeper.*;
import org.apache.zookeeper.client.ZKClientConfig;
import org.apache.zookeeper.data.Id;

public class Login {
  public static void main(String[] args) throws Exception {
    for (Scanner in = new Scanner(System.in); in.hasNextLine(); ) {
      String[] words = in.nextLine().split("\t");
      ZKClientConfig config = words[1].equals("SASL") ? sasl(words[2], words[3]) : tls(words[1], words[2], words[3]);
      try (ZooKeeper zk = new ZooKeeper("127.0.0.1:" + words[0], 40000, event -> {}, config)) {
        String path = zk.create("/n", null, ZooDefs.Ids.CREATOR_ALL_ACL, CreateMode.EPHEMERAL_SEQUENTIAL);
        Id owner = zk.getACL(path, null).get(0).getId();
        System.out.println("=> " + owner.getScheme() + ":" + owner.getId());
      } catch (KeeperException.ConnectionLossException | KeeperException.AuthFailedException refused) {
        System.out.println("=> refused");
      }
    }
    System.exit(0);
  }

  static ZKClientConfig tls(String version, String trustStore, String keyStore) {
    ZKClientConfig config = new ZKClientConfig();
    config.setProperty("zookeeper.clientCnxnSocket", "org.apache.zookeeper.ClientCnxnSocketNetty");
    config.setProperty("zookeeper.client.secure", "true");
    config.setProperty("zookeeper.sasl.client", "false");
    config.setProperty("zookeeper.ssl.enabledProtocols", version);
    config.setProperty("zookeeper.ssl.trustStore.location", trustStore);
    if (!keyStore.equals("-")) config.setProperty("zookeeper.ssl.keyStore.location", keyStore);
    return config;
  }

  static ZKClientConfig sasl(String user, String password) {
    AppConfigurationEntry entry = new AppConfigurationEntry(
        "org.apache.zookeeper.server.auth.DigestLoginModule",
        AppConfigurationEntry.LoginModuleControlFlag.REQUIRED,
        Map.of("username", user, "password", password));
    Configuration.setConfiguration(new Configuration() {
      public AppConfigurationEntry[] getAppConfigurationEntry(String section) {
        return new AppConfigurationEntry[] {entry};
      }
    });
    ZKClientConfig config = new ZKClientConfig();
    config.setProperty("zookeeper.fips-mode", "false"); // it forbids DIGEST-MD5, and is on by default
    return config;
  }
}
