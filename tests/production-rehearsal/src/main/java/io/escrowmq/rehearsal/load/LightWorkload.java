package io.escrowmq.rehearsal.load;

import static io.escrowmq.rehearsal.site.Checks.await;

import io.escrowmq.light.ClientException;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.light.Outgoing;
import io.escrowmq.light.Subscription;
import io.escrowmq.light.Wire;
import io.escrowmq.rehearsal.site.Site;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A light client with default settings that sends ordered messages, and two ordered groups: one
 * pops, and one reads by queue.
 */
public final class LightWorkload implements Workload, AutoCloseable {
  public static final String TOPIC = "card-statements";
  private static final Logger LOG = LoggerFactory.getLogger(LightWorkload.class);
  private static final int KEYS = 32;
  private static final int BACKLOG_MESSAGES = 2 * KEYS;
  private static final long SEND_INTERVAL_MS = 50;

  private final MessageLedger popped = new MessageLedger();
  private final MessageLedger pulled = new MessageLedger();
  private final List<String> failedSends = new ArrayList<>();
  private final ScheduledExecutorService scheduler = Executors.newSingleThreadScheduledExecutor();
  private final EscrowClient client;
  private final Future<?> sending;
  private List<Subscription> subscriptions = List.of();
  private boolean paused = true;

  LightWorkload(Site site) throws Exception {
    client = site.connect(site.servers().machines(), "cards", site.secrets().value("CARDS_SECRET"));
    startConsumers();
    sending =
        scheduler.scheduleWithFixedDelay(this::send, 0, SEND_INTERVAL_MS, TimeUnit.MILLISECONDS);
  }

  public void startConsumers() {
    subscriptions =
        List.of(
            listen(Listening.to(TOPIC, "card-statements"), popped),
            listen(Listening.to(TOPIC, "card-archive").byQueue(), pulled));
  }

  public void stopConsumers() {
    subscriptions.forEach(Subscription::close);
  }

  /** Waits until each key has had further sends. */
  public void awaitSends() throws Exception {
    int target = popped.nextNumber() + BACKLOG_MESSAGES;
    await(BACKLOG_MESSAGES + " further statements are sent", () -> popped.nextNumber() > target);
  }

  /** Returns the errors of the sends since the previous call, after any send in progress. */
  public synchronized List<String> takeFailedSends() {
    List<String> errors = List.copyOf(failedSends);
    failedSends.clear();
    return errors;
  }

  private Subscription listen(Listening listening, MessageLedger ledger) {
    return client.listen(
        listening.ordered(),
        message ->
            ledger.recordDelivery(
                Integer.parseInt(message.text()),
                new MessageLedger.Position(
                    Wire.broker(message).orElseThrow(), message.queue(), message.offset()),
                System.currentTimeMillis()));
  }

  private synchronized void send() {
    if (paused) {
      return;
    }
    // Consecutive characters have consecutive hash codes, and so reach every queue.
    String key = "card-" + (char) ('A' + popped.nextNumber() % KEYS);
    int number = popped.register(key, 0);
    int _ = pulled.register(key, 0);
    MessageLedger.Outcome outcome = MessageLedger.Outcome.COMMITTED;
    try {
      client.send(
          Outgoing.to(TOPIC, String.valueOf(number)).key(String.valueOf(number)).orderedBy(key));
    } catch (ClientException e) {
      LOG.info("The send of statement {} failed: {}", number, e.toString());
      failedSends.add(e.kind() + ": " + e.getMessage());
      outcome =
          e.kind() == ClientException.Kind.OUTCOME_UNKNOWN
              ? MessageLedger.Outcome.UNKNOWN
              : MessageLedger.Outcome.ROLLED_BACK;
    }
    popped.decide(number, outcome);
    pulled.decide(number, outcome);
  }

  @Override
  public String name() {
    return "statements of every key";
  }

  @Override
  public synchronized void resume() {
    paused = false;
  }

  @Override
  public synchronized void pause() {
    paused = true;
  }

  @Override
  public BooleanSupplier progressFromNow() {
    int first = popped.nextNumber();
    return () -> {
      if (sending.state() == Future.State.FAILED) {
        throw new IllegalStateException(
            "the sender of statements has stopped", sending.exceptionNow());
      }
      return popped.keysSince(first) == KEYS && pulled.keysSince(first) == KEYS;
    };
  }

  @Override
  public List<LedgerMark> markLedgers() {
    return List.of(new LedgerMark(TOPIC, popped), new LedgerMark(TOPIC, pulled));
  }

  @Override
  public List<Recount> recount() {
    return List.of(popped.recount("light, POP"), pulled.recount("light, by queue"));
  }

  @Override
  public void close() {
    scheduler.shutdownNow();
    client.close();
  }
}
