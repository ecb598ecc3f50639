// Reads the nodes /ledgers/0 to /ledgers/999 through Pulsar's metadata store, which joins them into one batch.

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.pulsar.metadata.api.GetResult;
import org.apache.pulsar.metadata.api.MetadataStore;
import org.apache.pulsar.metadata.api.MetadataStoreConfig;
import org.apache.pulsar.metadata.api.MetadataStoreFactory;

public class Pulsar {
  public static void main(String[] args) throws Exception {
    // The timer never splits the batch. The store sends it once it has more reads than the 1,000 of a full one.
    MetadataStoreConfig config = MetadataStoreConfig.builder().batchingMaxDelayMillis(3_600_000).build();
    MetadataStore store = MetadataStoreFactory.create("zk:" + args[0], config);
    List<CompletableFuture<Optional<GetResult>>> reads = new ArrayList<>();
    for (int at = 0; at <= 1000; at++) reads.add(store.get("/ledgers/" + at));
    int right = 0;
    for (int at = 0; at < 1000; at++) {
      String expected = String.format("%06d", at).repeat(1000);
      String value = reads.get(at).thenApply(read -> new String(read.get().getValue())).exceptionally(Throwable::toString).get();
      if (value.equals(expected)) right++;
    }
    System.out.println("@right " + right);
    System.exit(0);
  }
}
