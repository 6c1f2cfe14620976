package io.escrowmq.rehearsal.drills;

import static io.escrowmq.rehearsal.site.Checks.require;

import io.escrowmq.rehearsal.load.LightWorkload;
import io.escrowmq.rehearsal.load.Load;
import io.escrowmq.rehearsal.site.Machine;
import io.escrowmq.rehearsal.site.Site;
import java.util.List;
import java.util.concurrent.Callable;

/**
 * Resizes a topic from 6 queues to 16 and back. Each key has unread messages from before and after
 * each resize when the consumers return.
 */
final class ResizeDrill implements Drill {

  @Override
  public String name() {
    return "resize-topic";
  }

  @Override
  public void run(Site site, Load load) throws Exception {
    if (site.servers().brokerAddresses().size() == 3) {
      GrowthDrill.addShard(site);
    }
    Machine operator = site.servers().first();
    List<String> _ = load.statements().takeFailedSends();
    requireQueuesInUse(site, load, 6);
    resize(site, load, () -> operator.follow("enlarge-topic"), 16);
    resize(site, load, () -> operator.follow("reduce-topic"), 6);
    List<String> failures = load.statements().takeFailedSends();
    require("no send of the light client has failed " + failures, failures.isEmpty());
  }

  private static void resize(Site site, Load load, Callable<String> runbook, int queues)
      throws Exception {
    load.statements().stopConsumers();
    load.statements().awaitSends();
    runbook.call();
    requireQueuesInUse(site, load, queues);
    load.statements().startConsumers();
    load.awaitProgress();
  }

  private static void requireQueuesInUse(Site site, Load load, int expected) throws Exception {
    long sinceMs = System.currentTimeMillis();
    load.statements().awaitSends();
    long used = 0;
    for (String schema : site.database().shardSchemas()) {
      used +=
          site.database()
              .number(
                  ("select count(distinct queue_id) from %1$s.mq_message join %1$s.mq_queue q using (queue_id)"
                          + " where q.topic = '%2$s' and born_ms > %3$s")
                      .formatted(schema, LightWorkload.TOPIC, sinceMs));
    }
    require("new statements are in %s of %s queues".formatted(used, expected), used == expected);
  }
}
