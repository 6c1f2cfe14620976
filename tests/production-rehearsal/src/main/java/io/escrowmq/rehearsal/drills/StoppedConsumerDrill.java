package io.escrowmq.rehearsal.drills;

import static io.escrowmq.rehearsal.site.Checks.await;

import io.escrowmq.rehearsal.load.BankService;
import io.escrowmq.rehearsal.load.BankWorkload;
import io.escrowmq.rehearsal.load.Load;
import io.escrowmq.rehearsal.site.Checks;
import io.escrowmq.rehearsal.site.Site;
import java.time.Instant;

/**
 * A faulty migration makes the credit bank fail all transfers. The service is then down for three
 * retention periods, with waiting retries and dead letters.
 */
final class StoppedConsumerDrill implements Drill {
  private static final int RETENTION_PERIODS = 3;
  private static final String BLOCKS = "SHARD.mq_row where table_name = 'block-data'";
  private static final String MESSAGES = "SHARD.mq_message join SHARD.mq_queue q using (queue_id)";

  @Override
  public String name() {
    return "stop-consumer";
  }

  @Override
  public void run(Site site, Load load) throws Exception {
    BankWorkload banks = load.banks();
    // A saga has timeouts of its own, which are not the subject of this drill.
    banks.debit().setStartsSagas(false);
    load.recount();
    failAndStop(site, banks);

    Instant stopped = Instant.now();
    Checks.runUntil(
        stopped.plus(site.substitutions().retention().multipliedBy(RETENTION_PERIODS)),
        "while the credit bank is down");
    String old = MESSAGES + " where q.topic = 'transfers' and born_ms < " + stopped.toEpochMilli();
    await(
        "the kept messages are in blocks, and pin no older transfers",
        () -> count(site, BLOCKS) > 0 && count(site, old) == 0);
    await(
        "the status reports the backlog",
        () ->
            site.servers()
                .get(site.servers().first(), "overview")
                .toString()
                .contains("keeps an old backlog"));

    banks.credit().renameColumn("transfer", "holder", "owner");
    banks.start(BankService.CREDIT_BANK);
    site.servers().first().follow("resend-dead-letters");
    banks.debit().setStartsSagas(true);
    load.recount();
    await("the space of the kept messages is freed", () -> count(site, BLOCKS) == 0);
  }

  private static void failAndStop(Site site, BankWorkload banks) throws Exception {
    banks.stop(BankService.CREDIT_BANK);
    banks.credit().renameColumn("transfer", "owner", "holder");
    banks.start(
        BankService.CREDIT_BANK,
        "--escrowmq.client.listener.attempts=2",
        "--escrowmq.client.listener.back-off=15s");
    await(
        "transfers become dead letters",
        () -> count(site, MESSAGES + " where q.topic = '%DLQ%credit-bank'") > 0);
    banks.stop(BankService.CREDIT_BANK);
    String retries = MESSAGES + " where q.topic = '%RETRY%credit-bank'";
    long delivered = count(site, retries);
    await("retries wait for the stopped service", () -> count(site, retries) > delivered);
  }

  /** Counts rows in all shards, whose schemas replace the word SHARD. */
  private static long count(Site site, String rows) throws Exception {
    long sum = 0;
    for (String schema : site.database().shardSchemas()) {
      sum += site.database().number("select count(*) from " + rows.replace("SHARD", schema));
    }
    return sum;
  }
}
