package io.escrowmq.simulation.steps;

import io.escrowmq.simulation.driver.ApplicationClient;
import io.escrowmq.simulation.driver.MessageCatalog;
import io.escrowmq.simulation.driver.SimulatedBroker;
import io.escrowmq.simulation.model.BrokerModel;
import io.escrowmq.simulation.model.Draft;
import io.escrowmq.simulation.model.Invariant;
import io.escrowmq.simulation.model.Restriction;
import io.escrowmq.simulation.model.SentMessage;
import io.escrowmq.spi.protocol.BatchSendRequest;
import io.escrowmq.spi.protocol.DeviceSend;
import io.escrowmq.spi.protocol.DeviceServices;
import io.escrowmq.spi.protocol.ManualSends;
import io.escrowmq.spi.protocol.OutboxBatch;
import io.escrowmq.spi.protocol.OutboxServices;
import io.escrowmq.spi.protocol.SendReceipt;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.SendServices;
import io.escrowmq.spi.protocol.SendServices.SendKey;
import io.escrowmq.spi.protocol.SendServices.SentOnce;
import io.escrowmq.spi.protocol.outbox.OutboxAdmin;
import io.escrowmq.spi.protocol.outbox.OutboxAppendResult;
import io.escrowmq.spi.protocol.outbox.OutboxLease;
import io.escrowmq.spi.protocol.outbox.OutboxReport;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.batch.RecordBatchBuilder;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The ways to send without a transaction. */
final class SendSteps {
  static final List<StepKind> KINDS =
      List.of(
          StepKind.of(Send.class, 8, c -> new Send(c.drafts())).always(),
          StepKind.of(SendPipelined.class, 1, c -> new SendPipelined(c.drafts())),
          StepKind.of(SendBatch.class, 2, c -> new SendBatch(c.drafts())),
          StepKind.of(SendRecordBatch.class, 3, c -> new SendRecordBatch(c.drafts(), c.oneIn(2))),
          StepKind.of(
              SendDelayed.class,
              4,
              c -> new SendDelayed(c.drafts(), c.of(List.of(1, 30, c.between(2, 180))))),
          StepKind.of(Recall.class, 1, c -> new Recall(c.pick())),
          StepKind.of(CancelDelayed.class, 1, c -> new CancelDelayed(c.pick())),
          StepKind.of(DeliverDelayed.class, 1, c -> new DeliverDelayed(c.pick())),
          StepKind.of(
              SendOnce.class, 3, c -> new SendOnce(c.draft(c.topic()), c.of(List.of("k1", "k2")))),
          StepKind.of(SendByHand.class, 1, c -> new SendByHand(c.draft(c.topic()))),
          StepKind.of(ImportFile.class, 2, c -> new ImportFile(c.drafts())),
          StepKind.of(RelayOutbox.class, 2, c -> new RelayOutbox(c.drafts())),
          StepKind.of(
              PublishFromDevice.class,
              2,
              c -> new PublishFromDevice(c.draft(c.topic()), c.oneIn(2))));

  private SendSteps() {}

  record Send(List<Draft> drafts) implements Step {
    @Override
    public boolean apply(SimulatedBroker broker) {
      ApplicationClient client = broker.client();
      return drafts.stream()
          .map(client::create)
          .allMatch(
              it -> store(broker, List.of(it), () -> client.sending(it).send(client.request(it))));
    }
  }

  record SendPipelined(List<Draft> drafts) implements Step {
    @Override
    public boolean apply(SimulatedBroker broker) {
      ApplicationClient client = broker.client();
      client.awaitQuota();
      return storeByQueue(
          broker,
          drafts,
          messages -> {
            SendServices.SendPipeline pipeline = client.sending(messages.getFirst()).pipeline();
            CompletableFuture<?>[] receipts =
                messages.stream()
                    .map(it -> pipeline.send(client.request(it)).toCompletableFuture())
                    .toArray(CompletableFuture<?>[]::new);
            pipeline.flush();
            return CompletableFuture.allOf(receipts).thenApply(_ -> true);
          });
    }
  }

  record SendBatch(List<Draft> drafts) implements Step {
    @Override
    public boolean apply(SimulatedBroker broker) {
      ApplicationClient client = broker.client();
      return storeByQueue(
          broker,
          drafts,
          messages ->
              client
                  .sending(messages.getFirst())
                  .sendBatch(BatchSendRequest.of(messages.stream().map(client::request).toList())));
    }
  }

  record SendRecordBatch(List<Draft> drafts, boolean compressed) implements Step {
    @Override
    public boolean apply(SimulatedBroker broker) {
      List<Draft> fitting = drafts.stream().filter(it -> it.body() != Draft.Body.LARGE).toList();
      return !fitting.isEmpty() && storeByQueue(broker, fitting, it -> send(broker.client(), it));
    }

    private CompletionStage<SendReceipt> send(
        ApplicationClient client, List<SentMessage> messages) {
      SentMessage first = messages.getFirst();
      RecordBatchBuilder batch = RecordBatchBuilder.withOwnIds(first.bornTimeMs());
      messages.stream()
          .map(client::request)
          .forEach(it -> batch.add(0, it.bornTimeMs(), it.propertiesText(), it.body()));
      SendRequest envelope =
          client.request(first).toBuilder()
              .queue(client.route(first).queue())
              .contents("", compressed ? batch.buildCompressed() : batch.build())
              .build();
      return client.sending(first).repeatable().sendRecordBatches(envelope, false);
    }
  }

  /** Sends messages that are due on a full minute, so that the times of several steps coincide. */
  record SendDelayed(List<Draft> drafts, int minutes) implements Step {
    @Override
    public boolean apply(SimulatedBroker broker) {
      ApplicationClient client = broker.client();
      long dueMs =
          TimeUnit.MINUTES.toMillis(TimeUnit.MILLISECONDS.toMinutes(broker.nowMs()) + 1 + minutes);
      Map<String, String> delay = Map.of(MessageProperties.DELIVER_AT_MS, Long.toString(dueMs));
      return drafts.stream()
          .map(client::create)
          .allMatch(message -> {
            Optional<SendReceipt> receipt =
                client.send(
                    message.topic(),
                    () -> client.sending(message).send(client.request(message, delay)));
            receipt.ifPresent(it -> broker.model().held().delay(message, dueMs, it.recallHandle()));
            return receipt.isPresent();
          });
    }
  }

  record Recall(Pick message) implements Step {
    @Override
    public boolean apply(SimulatedBroker broker) {
      ApplicationClient client = broker.client();
      return message.from(
          broker.model().held().delayed(),
          delayed -> {
            String topic = delayed.message().topic();
            if (delayed.recallHandle().isEmpty() || !broker.model().maySend(topic)) {
              return false;
            }
            client.await(client.services().sending().recall(topic, delayed.recallHandle().get()));
            broker.model().held().cancel(delayed);
            return true;
          });
    }
  }

  /**
   * An operator can cancel a delayed message, unless the message belongs to a committed
   * transaction.
   */
  record CancelDelayed(Pick message) implements Step {
    @Override
    public boolean apply(SimulatedBroker broker) {
      return message.from(
          broker.model().held().delayed(),
          delayed -> {
            String id = idOf(broker, delayed.message());
            boolean committed = delayed.recallHandle().isEmpty();
            boolean cancelled =
                broker
                    .operator()
                    .attempt(committed, () -> broker.operator().messages().cancelDelayed(id, false))
                    .isPresent();
            Invariant.IDEMPOTENCE.require(
                cancelled != committed, "the committed %s was cancelled", delayed.message());
            if (cancelled) {
              broker.model().held().cancel(delayed);
            }
            return cancelled;
          });
    }
  }

  /** An operator delivers a delayed message before its time. */
  record DeliverDelayed(Pick message) implements Step {
    @Override
    public boolean apply(SimulatedBroker broker) {
      return message.from(
          broker.model().held().delayed(),
          delayed -> {
            String id = idOf(broker, delayed.message());
            boolean delivered =
                broker
                    .operator()
                    .attempt(false, () -> broker.operator().messages().deliverDelayed(id, false))
                    .isPresent();
            if (delivered) {
              broker.model().held().deliver(delayed);
            }
            return delivered;
          });
    }
  }

  private static String idOf(SimulatedBroker broker, SentMessage delayed) {
    String uniqueKey = MessageCatalog.uniqueKey(delayed);
    return broker.operator().delayedMessages().stream()
        .filter(it -> it.uniqueKey().equals(uniqueKey))
        .findFirst()
        .orElseThrow()
        .id();
  }

  /** Sends a message with an idempotency key, or repeats the earlier request with that key. */
  record SendOnce(Draft draft, String key) implements Step {
    @Override
    public boolean apply(SimulatedBroker broker) {
      ApplicationClient client = broker.client();
      List<SentMessage> earlier = broker.model().sentWith(key);
      SentMessage message = earlier.isEmpty() ? client.create(draft) : earlier.getFirst();
      Optional<SentOnce> response =
          broker
              .unlessOutage(() ->
                  client.send(
                      message.topic(),
                      () ->
                          client
                              .sending(message)
                              .sendOnce(client.request(message), SendKey.of(key))))
              .flatMap(it -> it);
      response.ifPresent(result -> {
        boolean correct =
            switch (result) {
              case SentOnce.Stored stored -> stored.repeated() != earlier.isEmpty();
              case SentOnce.OtherMessage _ -> false;
              case SentOnce.Deleted _ ->
                  !earlier.isEmpty()
                      && broker.model().topic(message.topic()).stored().stream()
                          .noneMatch(it -> it.id() == message.id());
            };
        Invariant.IDEMPOTENCE.require(
            correct, "the idempotent send of %s returned %s", message, result);
        broker.model().acceptOnce(key, List.of(message));
      });
      return response.isPresent();
    }
  }

  record SendByHand(Draft draft) implements Step {
    @Override
    public boolean apply(SimulatedBroker broker) {
      SentMessage message = broker.client().create(draft);
      return broker.model().mayAccess(draft.topic())
          && store(
              broker,
              List.of(message),
              () ->
                  broker
                      .operator()
                      .services()
                      .sending()
                      .sendByHand(broker.client().requestForAnyQueue(message)));
    }
  }

  /** Appends lines to the topic's file, and imports the whole file again under the same key. */
  record ImportFile(List<Draft> newLines) implements Step {
    @Override
    public boolean apply(SimulatedBroker broker) {
      String topic = newLines.getFirst().topic();
      BrokerModel model = broker.model();
      // Under a quota, the call blocks until the clock moves.
      if (!model.mustAccept(topic)
          || model.has(Restriction.Kind.TOPIC_QUOTA, topic)
          || !broker.node().isBucketReachable()) {
        return false;
      }
      String key = "file-" + topic;
      List<SentMessage> earlier = model.sentWith(key);
      List<SentMessage> lines =
          Stream.concat(earlier.stream(), newLines.stream().map(broker.client()::create)).toList();
      ManualSends.Result result =
          broker
              .operator()
              .services()
              .sending()
              .manual()
              .sendAll(
                  lines.stream().map(broker.client()::requestForAnyQueue).toList(),
                  SendKey.of(key));
      Invariant.IDEMPOTENCE.require(
          result.stored() == lines.size() && result.repeated() == earlier.size(),
          "an import of %s lines, %s of them repeated, returned %s",
          lines.size(),
          earlier.size(),
          result);
      model.acceptOnce(key, lines);
      return true;
    }
  }

  /**
   * A new relay takes the outbox over and sends each batch twice. Its predecessor must be fenced.
   */
  record RelayOutbox(List<Draft> rows) implements Step {
    @Override
    public boolean apply(SimulatedBroker broker) {
      return broker.model().mustAccept(rows.getFirst().topic())
          && byQueue(broker, rows).stream().allMatch(it -> relay(broker, it));
    }

    private static boolean relay(SimulatedBroker broker, List<SentMessage> messages) {
      ApplicationClient client = broker.client();
      OutboxServices outboxes = client.route(messages.getFirst()).services().outboxes();
      OutboxLease lease = new OutboxLease("outbox", broker.nowMs(), "relay");
      OutboxLease former = new OutboxLease("outbox", lease.epoch() - 1, "former relay");
      long sequence = client.await(outboxes.claim(lease)).sequence();
      Function<OutboxLease, OutboxAppendResult> append =
          holder -> {
            client.awaitQuota();
            return client.await(
                outboxes.append(
                    new OutboxBatch(
                        holder,
                        sequence,
                        Bytes.utf8(messages.toString()),
                        messages.stream().map(client::request).toList())));
          };
      Invariant.IDEMPOTENCE.require(
          append.apply(former) instanceof OutboxAppendResult.Fenced,
          "a former relay was not fenced");
      requireStored(append.apply(lease), false);
      messages.forEach(broker.model()::accept);
      // An operator's changes of the relay must keep the position.
      client.await(outboxes.report(lease, OutboxReport.NONE));
      OutboxAdmin admin = broker.operator().services().outboxes().admin();
      admin.dismiss(lease.source());
      if (broker.node().spec().users()) {
        admin.assign(lease.source(), ApplicationClient.USER);
      }
      requireStored(append.apply(lease), true);
      return true;
    }

    private static void requireStored(OutboxAppendResult result, boolean repeated) {
      Invariant.IDEMPOTENCE.require(
          result instanceof OutboxAppendResult.Stored stored && stored.repeated() == repeated,
          "an outbox batch returned %s",
          result);
    }
  }

  record PublishFromDevice(Draft draft, boolean buffered) implements Step {
    @Override
    public boolean apply(SimulatedBroker broker) {
      ApplicationClient client = broker.client();
      SentMessage message = client.create(draft);
      DeviceServices devices = broker.node().broker().devices();
      DeviceSend send = new DeviceSend(client.requestForAnyQueue(message), false, List.of());
      return store(
          broker,
          List.of(message),
          () ->
              buffered
                  ? devices.writeBuffer().publishNow(client.caller(), send)
                  : devices.publish(client.caller(), send));
    }
  }

  /** Makes a request that stores all of the messages or none. */
  private static <T> boolean store(
      SimulatedBroker broker, List<SentMessage> messages, Supplier<CompletionStage<T>> request) {
    boolean accepted = broker.client().send(messages.getFirst().topic(), request).isPresent();
    if (accepted) {
      messages.forEach(broker.model()::accept);
    }
    // A quota may have delayed the response.
    broker.model().held().releaseDue(broker.nowMs());
    return accepted;
  }

  private static <T> boolean storeByQueue(
      SimulatedBroker broker,
      List<Draft> drafts,
      Function<List<SentMessage>, CompletionStage<T>> request) {
    return byQueue(broker, drafts).stream()
        .allMatch(it -> store(broker, it, () -> request.apply(it)));
  }

  private static Collection<List<SentMessage>> byQueue(SimulatedBroker broker, List<Draft> drafts) {
    return drafts.stream()
        .map(broker.client()::create)
        .collect(Collectors.groupingBy(broker.client()::queueOf, TreeMap::new, Collectors.toList()))
        .values();
  }
}
