package io.escrowmq.crash;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.light.Outgoing;
import io.escrowmq.light.Subscription;
import io.escrowmq.streams.Format;
import io.escrowmq.streams.Streams;
import io.escrowmq.streams.Table;
import io.escrowmq.streams.TableQuery;
import io.escrowmq.streams.Topology;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.LongFunction;
import java.util.stream.LongStream;

/**
 * Sends and verifies the three topics of {@link RetentionCampaignIT}. Each body is random, and so
 * incompressible, but can be computed again from its number. One thread sends at a time.
 */
final class RetentionLoad implements AutoCloseable {

  /** The topic without readers, whose messages the store's size limit deletes. */
  static final String CLICKS = "clicks";

  /** The topic with a long retention. */
  static final String PAYMENTS = "payments";

  /** The compacted topic. */
  static final String ACCOUNTS = "accounts";

  static final int CLICK_BYTES = 8192;
  static final int PAYMENT_BYTES = 1024;
  static final int ACCOUNT_BYTES = 200;
  static final Duration TIMEOUT = Duration.ofMinutes(10);

  /**
   * One prime for each update of all keys, so that each update visits the keys in another order.
   */
  private static final List<Long> STRIDES =
      List.of(7919L, 7927L, 7933L, 7937L, 7949L, 7951L, 7963L, 7993L, 8009L, 8011L);

  private static final int PAYERS = 8;
  private static final int MESSAGES_PER_CALL = 4096;

  private final EscrowClient client;
  private final int keys;
  private final List<byte[]> clicks =
      LongStream.range(0, MESSAGES_PER_CALL).mapToObj(n -> body(n, CLICK_BYTES)).toList();
  private long sentPayments;
  private long sentUpdates;

  RetentionLoad(String servers, int keys) {
    assertThat(STRIDES)
        .as("divisors of the number of keys")
        .noneMatch(stride -> keys % stride == 0);
    this.client = EscrowClient.at(servers).timeout(TIMEOUT).start();
    this.keys = keys;
  }

  void sendClicks(long bytes) {
    send(
        0,
        Math.ceilDiv(bytes, CLICK_BYTES),
        n -> Outgoing.to(CLICKS, clicks.get((int) (n % clicks.size()))));
  }

  void sendPaymentsUpTo(long totalBytes) {
    long end = totalBytes / PAYMENT_BYTES;
    send(
        sentPayments,
        end,
        n -> Outgoing.to(PAYMENTS, body(~n, PAYMENT_BYTES)).orderedBy(Long.toString(n % PAYERS)));
    sentPayments = end;
  }

  void sendUpdatesUpTo(int round, int rounds) {
    long end = (long) keys * STRIDES.size() * round / rounds;
    send(
        sentUpdates,
        end,
        n -> {
          int version = (int) (n / keys);
          long key = n * STRIDES.get(version) % keys;
          return Outgoing.to(ACCOUNTS, account(key, version)).orderedBy(Long.toString(key));
        });
    sentUpdates = end;
  }

  long sentPayments() {
    return sentPayments;
  }

  long sentKeys() {
    return Math.min(keys, sentUpdates);
  }

  /** Checks that a new group receives every payment, unchanged and in its payer's order. */
  void verifyPayments() {
    AtomicLongArray byPayer = new AtomicLongArray(PAYERS);
    AtomicLong received = new AtomicLong();
    AtomicLong wrong = new AtomicLong();
    try (Subscription _ =
        client.listen(
            Listening.to(PAYMENTS, "audit").byQueue().ordered(),
            message -> {
              int payer = Integer.parseInt(message.orderingKey().orElseThrow());
              long number = byPayer.getAndIncrement(payer) * PAYERS + payer;
              if (!Arrays.equals(message.body(), body(~number, PAYMENT_BYTES))) {
                wrong.incrementAndGet();
              }
              received.incrementAndGet();
            })) {
      await("all payments").atMost(TIMEOUT).until(received::get, count -> count >= sentPayments);
    }
    assertThat(wrong).as("payments that are changed or out of order").hasValue(0);
    assertThat(received).hasValue(sentPayments);
  }

  /** Checks that a new stream table has the newest value of each key, and no other row. */
  void verifyTable() {
    Topology topology = Topology.of("balances");
    Table<String, byte[]> table = topology.table(ACCOUNTS, Format.text(), Format.bytes());
    AtomicLong newest = new AtomicLong();
    var _ =
        table
            .changes((key, value) -> isNewest(key, value) ? 1L : 0L, Format.longs())
            .peek(newest::addAndGet);
    try (Streams streams = Streams.over(client).start(topology)) {
      await("the newest values").atMost(TIMEOUT).until(newest::get, count -> count >= keys);
      await("the last commit")
          .atMost(TIMEOUT)
          .pollInterval(Duration.ofSeconds(3))
          .untilAsserted(() -> verifyRows(streams.query(table)));
    }
  }

  private void verifyRows(TableQuery<String, byte[]> query) {
    TableQuery.Page<String, byte[]> page = query.page(MESSAGES_PER_CALL);
    long rows = verifyPage(page);
    while (page.next().isPresent()) {
      page = query.page(MESSAGES_PER_CALL, page.next().get());
      rows += verifyPage(page);
    }
    assertThat(rows).as("rows of the table").isEqualTo(keys);
  }

  private static int verifyPage(TableQuery.Page<String, byte[]> page) {
    assertThat(page.rows().entrySet()).allMatch(row -> isNewest(row.getKey(), row.getValue()));
    return page.rows().size();
  }

  private void send(long from, long to, LongFunction<Outgoing> message) {
    for (long first = from; first < to; first += MESSAGES_PER_CALL) {
      client
          .sendEach(
              LongStream.range(first, Math.min(to, first + MESSAGES_PER_CALL))
                  .mapToObj(message)
                  .toList())
          .forEach(CompletableFuture::join);
    }
  }

  private static boolean isNewest(String key, byte[] value) {
    return Arrays.equals(value, account(Long.parseLong(key), STRIDES.size() - 1));
  }

  private static byte[] account(long key, int version) {
    return body(key * STRIDES.size() + version, ACCOUNT_BYTES);
  }

  private static byte[] body(long number, int sizeBytes) {
    byte[] body = new byte[sizeBytes];
    new SplittableRandom(number).nextBytes(body);
    return body;
  }

  @Override
  public void close() {
    client.close();
  }
}
