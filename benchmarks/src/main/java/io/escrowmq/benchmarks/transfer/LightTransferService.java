package io.escrowmq.benchmarks.transfer;

import io.escrowmq.benchmarks.transfer.HandWrittenTables.Delivery;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.light.Outgoing;
import io.escrowmq.light.Received;
import io.escrowmq.light.Subscription;
import io.escrowmq.outbox.OutboxRelay;
import io.escrowmq.outbox.OutboxTable;
import io.escrowmq.spring.internal.messages.PayloadConverter;
import io.escrowmq.spring.internal.messages.SentPayload;
import io.escrowmq.tables.ApplicationTable;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.springframework.messaging.converter.JacksonJsonMessageConverter;
import org.springframework.messaging.support.GenericMessage;
import tools.jackson.databind.json.JsonMapper;

/**
 * The rungs from {@link Rung#CLIENT} to {@link Rung#CONVERSION}: hand-written transactions around
 * the light client.
 */
final class LightTransferService implements TransferService {

  private static final JsonMapper JSON = new JsonMapper();

  private static final PayloadConverter CONVERTER =
      PayloadConverter.of(List.of(), new JacksonJsonMessageConverter(JSON));

  private final BankLedger ledger;
  private final HandWrittenTables tables;
  private final boolean converts;
  private final EscrowClient client;
  private final Runnable wakeRelay;
  private final AutoCloseable relay;
  private final Subscription subscription;

  LightTransferService(
      String topic,
      BankLedger ledger,
      HandWrittenTables tables,
      String nameServer,
      Duration pollInterval,
      Rung rung) {
    this.ledger = ledger;
    this.tables = tables;
    this.converts = rung.includes(Rung.CONVERSION);
    this.client = EscrowClient.at(nameServer).start();
    if (rung.includes(Rung.RELAY)) {
      OutboxTable table = OutboxTable.create();
      if (rung.includes(Rung.KEPT_BATCHES)) {
        tables.create(ApplicationTable.OUTBOX_SENT);
        table = table.keepingSent(Duration.ofHours(24));
      }
      OutboxRelay started = OutboxRelay.start(topic, ledger.pool(), table, client);
      this.wakeRelay = started::wake;
      this.relay = started;
    } else {
      HandWrittenRelay started =
          new HandWrittenRelay(tables, pollInterval, bodies -> send(topic, bodies));
      this.wakeRelay = started::wake;
      this.relay = started;
    }
    this.subscription = listen(client, topic, tables, converts);
  }

  private void send(String topic, List<byte[]> bodies) {
    client
        .sendEach(bodies.stream().map(body -> Outgoing.to(topic, body)).toList())
        .forEach(CompletableFuture::join);
  }

  /** Credits each message in a hand-written transaction, with the threads of a Spring listener. */
  static Subscription listen(
      EscrowClient client, String topic, HandWrittenTables tables, boolean converts) {
    return client.listen(
        Listening.to(topic, topic + "-credit").byQueue(),
        message -> tables.credit(List.of(read(message, converts))));
  }

  private static Delivery read(Received message, boolean converts) {
    byte[] body = message.body();
    Object transfer =
        converts
            ? CONVERTER.fromMessage(
                new GenericMessage<>(body, new HashMap<String, Object>(message.properties())),
                BankTransfer.class)
            : JSON.readValue(body, BankTransfer.class);
    return new Delivery((BankTransfer) Objects.requireNonNull(transfer), body);
  }

  @Override
  public void pay(BankTransfer transfer) {
    ledger.debit(transfer, () -> insertMessage(transfer));
    wakeRelay.run();
  }

  private void insertMessage(BankTransfer transfer) {
    if (converts) {
      SentPayload payload = SentPayload.of(transfer, null, CONVERTER);
      tables.insertMessage(transfer, payload.body().array(), payload.headers().properties());
    } else {
      tables.insertMessage(transfer, JSON.writeValueAsBytes(transfer), Map.of());
    }
  }

  @Override
  public void close() throws Exception {
    try (client;
        subscription) {
      relay.close();
    }
  }
}
