package io.escrowmq.rehearsal.drills;

import io.escrowmq.light.ClientException;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Outgoing;
import io.escrowmq.rehearsal.site.Machine;
import io.escrowmq.rehearsal.site.Site;
import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import java.util.stream.IntStream;

/** A user with a topic of the same name, which has one queue on each shard. */
final class ShardProbe implements Closeable {
  private final String name;
  private final String secret;
  private final Machine operator;
  private final int shards;
  private final EscrowClient client;

  /** Creates the user and the topic, and allows the user to send to the topic. */
  ShardProbe(Site site, String name) throws Exception {
    site.secrets().generate("PROBE_SECRET");
    this.name = name;
    this.secret = site.secrets().value("PROBE_SECRET");
    this.shards = site.servers().brokerAddresses().size();
    this.operator = site.servers().first();
    operator.run(
        """
        mq user set %1$s --roles LOOK --secret-file <(echo "$PROBE_SECRET")
        mq topic create %1$s --queues 1 --retention 1d
        mq acl allow %1$s Topic:%1$s Pub
        """
            .formatted(name));
    this.client = site.connect(site.servers().machines(), name, secret);
  }

  String secret() {
    return secret;
  }

  /** Sends to each shard, and returns those that accept the message. Each must accept or refuse. */
  List<Integer> acceptingShards() {
    return IntStream.range(0, shards).filter(this::accepts).boxed().toList();
  }

  boolean accepts(int shard) {
    try {
      // The hash code of "0" is 48, a multiple of three and four.
      client.send(Outgoing.to(name, "probe").orderedBy(String.valueOf(shard)));
      return true;
    } catch (ClientException e) {
      if (e.kind() != ClientException.Kind.REFUSED) {
        throw e;
      }
      return false;
    }
  }

  /** Deletes the topic, whose unread messages would outlast the rehearsal's retention. */
  @Override
  public void close() throws IOException {
    client.close();
    try {
      operator.run("mq topic delete " + name + " --yes");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
