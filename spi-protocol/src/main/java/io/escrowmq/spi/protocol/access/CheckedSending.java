package io.escrowmq.spi.protocol.access;

import io.escrowmq.spi.protocol.BatchSendRequest;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.JointServices;
import io.escrowmq.spi.protocol.RepeatableSends;
import io.escrowmq.spi.protocol.SendBackRequest;
import io.escrowmq.spi.protocol.SendReceipt;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.SendServices;
import io.escrowmq.spi.protocol.TransactionServices;
import io.escrowmq.spi.protocol.messages.MessageOrigin;
import io.escrowmq.spi.protocol.sagas.SagaDesk;
import io.escrowmq.spi.protocol.security.Need;
import io.escrowmq.spi.protocol.security.Resource;
import io.escrowmq.spi.protocol.security.ResourceType;
import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageProperties;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;

record CheckedSending(BrokerServices broker, Access access) implements SendServices {

  private static final String DEAD_LETTERS = "%DLQ%";
  private static final String REPLIES = "_REPLY_TOPIC";

  /** For what reads the store before it can be answered. */
  static final Executor BESIDE = task -> Thread.ofVirtual().name("rights-").start(task);

  @Override
  public CompletionStage<SendReceipt> send(SendRequest request) {
    Resource target = Resource.topic(request.topic());
    if (!isHalf(request) && access.allowsByHand(Role.OPERATE, new Need(target, Access.PUB))) {
      return access.user().superUser() ? broker.sending().send(request) : sendByHand(request);
    }
    if (target.type() == ResourceType.GROUP) {
      return Access.stage(
          () -> access.require(target, Access.SUB), () -> sendToRetry(request, target));
    }
    return Access.stage(
        () -> {
          requirePub(request);
          requireProducer(request);
        },
        () -> broker.sending().send(request));
  }

  @Override
  public CompletionStage<SendReceipt> sendByHand(SendRequest request) {
    return Access.stage(
        () -> {
          Need need = new Need(Resource.topic(request.topic()), Access.PUB);
          // An answer of a step decides something, for which operators have a way with four eyes.
          if (request.topic().equals(SagaDesk.TOPIC) || !access.allowsByHand(Role.OPERATE, need)) {
            access.require(need);
          }
          origins(request)
              .forEach(origin -> access.requireNotDenied(Resource.topic(origin), Access.PUB));
          CheckedSagas.requireToCause(broker, access, request);
        },
        () -> access.asAuthor(() -> broker.sending().sendByHand(request)));
  }

  /** A role alone does not suffice: what operators send by hand is on record each time. */
  @Override
  public CompletionStage<SentOnce> sendOnce(SendRequest request, SendKey key) {
    return Access.stage(
        () -> requirePub(request),
        () -> broker.sending().sendOnce(request, key.ownedBy(access.user().name())));
  }

  /** The same holds here. */
  @Override
  public RepeatableSends repeatable() {
    return this::sendRepeatable;
  }

  private CompletionStage<SendReceipt> sendRepeatable(SendRequest request, boolean repeated) {
    return Access.stage(
        () -> {
          requirePub(request);
          requireProducer(request);
        },
        () -> broker.sending().repeatable().send(request, repeated));
  }

  private void requirePub(SendRequest request) {
    access.requireTopic(request.topic(), Access.PUB);
    origins(request).forEach(origin -> access.requireTopic(origin, Access.PUB));
    CheckedSagas.requireToCause(broker, access, request);
  }

  /** Topics that the message claims to come from: whoever gets it takes it for one of theirs. */
  private static List<String> origins(SendRequest request) {
    return MessageOrigin.all(request.topic(), request.propertiesText());
  }

  /**
   * Whoever begins a transaction must be allowed to be a producer at all. And where a group's
   * transactions are checked in its own database, the check finds what the sender chose: a stranger
   * could have another's business transaction called off.
   */
  private void requireProducer(SendRequest request) {
    boolean checked = broker.sending().transactions().hasOwnCheck(request.producerGroup());
    boolean fourEyes = access.authority().fourEyes();
    if ((checked || fourEyes) && isHalf(request)) {
      access.requireProducer();
      if (checked) {
        access.requireGroup(request.producerGroup(), Access.PUB);
      }
    }
  }

  private static boolean isHalf(SendRequest request) {
    return !request.topic().startsWith(DEAD_LETTERS)
        && MessageProperties.find(request.propertiesText(), MessageProperties.TRANSACTION)
            .filter(Boolean::parseBoolean)
            .isPresent();
  }

  /**
   * Consumers of the group take what is in its retry topic for messages of the topic that it says
   * it came from. So it must come from there: it is the stored message that goes, or the sender may
   * send to that topic.
   */
  private CompletionStage<SendReceipt> sendToRetry(SendRequest request, Resource group) {
    List<String> origins = origins(request);
    List<Need> toForge =
        origins.isEmpty()
            ? List.of(new Need(group, Access.PUB))
            : origins.stream().map(it -> new Need(Resource.topic(it), Access.PUB)).toList();
    if (toForge.stream().allMatch(access::allows)) {
      return broker.sending().send(request);
    }
    if (origins.isEmpty()) {
      return CompletableFuture.failedFuture(
          access.refused(
              ("a message for the retry topic %s does not say which topic it came from"
                      + " (property %s), and user %s may not Pub %s")
                  .formatted(
                      request.topic(),
                      MessageProperties.RETRY_TOPIC,
                      access.user().name(),
                      group.text())));
    }
    String origin = origins.getFirst();
    StoredOriginal original = new StoredOriginal(broker.offsets(), request, origin);
    return CompletableFuture.supplyAsync(
            () -> {
              access.requireTopic(origin, Access.SUB);
              Message stored =
                  original.find().orElseThrow(() -> notStored(origin, toForge.getFirst()));
              access.requireMessage(stored, Access.SUB);
              return original.withContentsOf(stored);
            },
            BESIDE)
        .thenCompose(broker.sending()::send);
  }

  private RuntimeException notStored(String origin, Need toForge) {
    return access.refused(
        ("a consumer gives back a message of topic %s that is not stored there, and user %s"
                + " may not Pub %s")
            .formatted(origin, access.user().name(), toForge.resource().text()));
  }

  @Override
  public CompletionStage<SendReceipt> sendBatch(BatchSendRequest request) {
    return Access.stage(
        () -> access.requireTopic(request.envelope().topic(), Access.PUB),
        () -> broker.sending().sendBatch(request));
  }

  @Override
  public CompletionStage<Void> sendBack(SendBackRequest request) {
    return Access.stage(
        () -> access.requireGroup(request.consumerGroup(), Access.SUB),
        () ->
            CompletableFuture.runAsync(() -> requireToConsume(request), BESIDE)
                .thenCompose(_ -> broker.sending().sendBack(request)));
  }

  /** An address stands for one message for ever, so what is found here is what goes back. */
  private void requireToConsume(SendBackRequest request) {
    Optional<Message> found = broker.offsets().at(request.position());
    found.ifPresent(message ->
        access.requireUnnamed(message, Access.SUB, "give back the message at this address"));
  }

  /** Whatever topic a reply names, it is passed to the client that it names. */
  @Override
  public CompletionStage<SendReceipt> reply(SendRequest request) {
    return Access.stage(
        () -> access.requireTopic(broker.identity().cluster() + REPLIES, Access.PUB),
        () -> broker.sending().reply(request));
  }

  @Override
  public CompletionStage<String> recall(String topic, String recallHandle) {
    return Access.stage(
        () -> {
          access.requireTopic(topic, Access.PUB);
          if (MessageOrigin.holdsFailed(topic)) {
            // It may have come from any topic, and to take it back would lose it for the group.
            access.requireSuperUser("take back a message that a group failed at");
          }
        },
        () -> broker.sending().recall(topic, recallHandle));
  }

  @Override
  public TransactionServices transactions() {
    return new CheckedTransactions(broker.sending().transactions(), access);
  }

  @Override
  public JointServices joint() {
    return new CheckedJoint(broker, broker.sending().joint(), access);
  }
}
