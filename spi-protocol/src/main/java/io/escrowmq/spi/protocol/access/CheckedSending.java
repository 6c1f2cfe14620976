package io.escrowmq.spi.protocol.access;

import io.escrowmq.spi.protocol.BatchSendRequest;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.JointServices;
import io.escrowmq.spi.protocol.ManualSends;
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
import java.util.function.Function;
import java.util.function.Supplier;

record CheckedSending(BrokerServices broker, PermissionChecker permissionChecker)
    implements SendServices {

  private static final String DEAD_LETTERS = "%DLQ%";
  private static final String REPLIES = "_REPLY_TOPIC";

  /** Runs the permission checks that read the store, which must not block an event loop. */
  static final Executor BLOCKING_EXECUTOR = task -> Thread.ofVirtual().name("rights-").start(task);

  @Override
  public CompletionStage<SendReceipt> send(SendRequest request) {
    return send(request, broker.sending()::send);
  }

  @Override
  public SendPipeline pipeline() {
    SendPipeline unchecked = broker.sending().pipeline();
    return new SendPipeline() {
      @Override
      public CompletionStage<SendReceipt> send(SendRequest request) {
        return CheckedSending.this.send(request, unchecked);
      }

      @Override
      public void flush() {
        unchecked.flush();
      }
    };
  }

  private CompletionStage<SendReceipt> send(SendRequest request, SendPipeline unchecked) {
    Resource target = Resource.topic(request.topic());
    if (!isHalf(request)
        && permissionChecker.allowsByRole(Role.OPERATE, new Need(target, PermissionChecker.PUB))) {
      if (permissionChecker.user().superUser()) {
        return request.topic().equals(SagaDesk.TOPIC)
            ? checkThenSend(() -> requirePub(request), unchecked::send)
            : unchecked.send(request);
      }
      unchecked.flush();
      return sendByHand(request);
    }
    if (target.type() == ResourceType.GROUP) {
      unchecked.flush();
      return PermissionChecker.checkThenCall(
          () -> permissionChecker.require(target, PermissionChecker.SUB),
          () -> sendToRetry(request, target));
    }
    return checkThenSend(() -> requireToProduce(request), unchecked::send);
  }

  @Override
  public CompletionStage<SendReceipt> sendByHand(SendRequest request) {
    return checkThenSend(
        () -> requireToSendByHand(request),
        checked -> permissionChecker.asAuthor(() -> broker.sending().sendByHand(checked)));
  }

  @Override
  public void check(SendRequest request) {
    Resource target = Resource.topic(request.topic());
    if (target.type() != ResourceType.GROUP) {
      if (!permissionChecker.allowsByRole(Role.OPERATE, new Need(target, PermissionChecker.PUB))) {
        requirePub(request);
      }
      broker.sending().check(request);
    }
  }

  @Override
  public ManualSends manual() {
    return new ManualSends.Keyed() {
      @Override
      public Result sendEach(List<SendRequest> requests, List<SendKey> keys) {
        List<SendRequest> checked =
            requests.stream().map(CheckedSending.this::requireToSendByHand).toList();
        List<SendKey> owned =
            keys.stream().map(it -> it.ownedBy(permissionChecker.user().name())).toList();
        return permissionChecker.asAuthor(() -> broker.sending().manual().sendEach(checked, owned));
      }
    };
  }

  private SendRequest requireToSendByHand(SendRequest request) {
    Need need = new Need(Resource.topic(request.topic()), PermissionChecker.PUB);
    // The saga topic needs the publish permission even with the role OPERATE. Otherwise one
    // operator could decide a saga without approval, by sending a step's reply.
    if (request.topic().equals(SagaDesk.TOPIC)
        || !permissionChecker.allowsByRole(Role.OPERATE, need)) {
      permissionChecker.require(need);
    }
    origins(request)
        .forEach(origin ->
            permissionChecker.requireNotDenied(Resource.topic(origin), PermissionChecker.PUB));
    return CheckedSagas.requireStepTopics(broker, permissionChecker, request);
  }

  /**
   * Requires the Pub permission. An operator role is not sufficient here, because a send that only
   * a role allows must be audited, and this call writes no audit record.
   */
  @Override
  public CompletionStage<SentOnce> sendOnce(SendRequest request, SendKey key) {
    return checkThenSend(
        () -> requirePub(request),
        checked ->
            broker.sending().sendOnce(checked, key.ownedBy(permissionChecker.user().name())));
  }

  /** Requires the Pub permission. As in {@link #sendOnce}, an operator role is not sufficient. */
  @Override
  public RepeatableSends repeatable() {
    return new RepeatableSends() {
      @Override
      public CompletionStage<SendReceipt> send(SendRequest request, boolean repeated) {
        return sendRepeatable(request, repeated);
      }

      @Override
      public CompletionStage<SendReceipt> sendRecordBatches(SendRequest request, boolean repeated) {
        return PermissionChecker.checkThenCall(
            () -> permissionChecker.requireTopic(request.topic(), PermissionChecker.PUB),
            () -> broker.sending().repeatable().sendRecordBatches(request, repeated));
      }
    };
  }

  private CompletionStage<SendReceipt> sendRepeatable(SendRequest request, boolean repeated) {
    return checkThenSend(
        () -> requireToProduce(request),
        checked -> broker.sending().repeatable().send(checked, repeated));
  }

  /** Like {@link PermissionChecker#checkThenCall}, for checks that return the request to store. */
  static <T> CompletionStage<T> checkThenSend(
      Supplier<SendRequest> checks, Function<SendRequest, CompletionStage<T>> call) {
    SendRequest checked;
    try {
      checked = checks.get();
    } catch (BrokerException e) {
      return CompletableFuture.failedFuture(e);
    }
    return call.apply(checked);
  }

  private SendRequest requireToProduce(SendRequest request) {
    SendRequest checked = requirePub(request);
    requireProducer(request);
    return checked;
  }

  /** Returns the request to store; see {@link CheckedSagas#requireStepTopics}. */
  SendRequest requirePub(SendRequest request) {
    permissionChecker.requireTopic(request.topic(), PermissionChecker.PUB);
    origins(request)
        .forEach(origin -> permissionChecker.requireTopic(origin, PermissionChecker.PUB));
    return CheckedSagas.requireStepTopics(broker, permissionChecker, request);
  }

  /**
   * Returns the topics that the message claims as its origin. Consumers treat the message as coming
   * from those topics.
   */
  private static List<String> origins(SendRequest request) {
    return MessageOrigin.all(request.topic(), request.propertiesText());
  }

  /**
   * Checks that the sender of a half message is not barred from producing transactions. If the
   * server resolves the group's transactions by a database or HTTP lookup ({@code hasOwnCheck}),
   * the sender also needs the Pub permission on the group: the sender chooses the key that is
   * looked up, and could otherwise cancel another producer's business transaction.
   */
  private void requireProducer(SendRequest request) {
    boolean checked = broker.sending().transactions().hasOwnCheck(request.producerGroup());
    boolean fourEyes = permissionChecker.authority().fourEyes();
    if ((checked || fourEyes) && isHalf(request)) {
      permissionChecker.requireProducer();
      if (checked) {
        permissionChecker.requireGroup(request.producerGroup(), PermissionChecker.PUB);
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
   * Sends a message to a retry topic. Consumers treat such a message as coming from the origin
   * topic that the message names. To prevent forgery, the request is stored as sent only if the
   * sender may send to the origin topic; otherwise its contents are replaced by those of the stored
   * original message.
   */
  private CompletionStage<SendReceipt> sendToRetry(SendRequest request, Resource group) {
    List<String> origins = origins(request);
    List<Need> publishPermissions =
        origins.isEmpty()
            ? List.of(new Need(group, PermissionChecker.PUB))
            : origins.stream()
                .map(it -> new Need(Resource.topic(it), PermissionChecker.PUB))
                .toList();
    if (publishPermissions.stream().allMatch(permissionChecker::allows)) {
      return broker.sending().send(request);
    }
    if (origins.isEmpty()) {
      return CompletableFuture.failedFuture(
          permissionChecker.rejection(
              ("the message for retry topic %s does not name its origin topic (property %s),"
                      + " and user %s may not Pub %s")
                  .formatted(
                      request.topic(),
                      MessageProperties.RETRY_TOPIC,
                      permissionChecker.user().name(),
                      group.text())));
    }
    String origin = origins.getFirst();
    OriginalMessageLookup original = new OriginalMessageLookup(broker.offsets(), request, origin);
    return CompletableFuture.supplyAsync(
            () -> {
              permissionChecker.requireTopic(origin, PermissionChecker.SUB);
              Message stored =
                  original
                      .find()
                      .orElseThrow(() -> notStored(origin, publishPermissions.getFirst()));
              permissionChecker.requireMessage(stored, PermissionChecker.SUB);
              return original.withContentsOf(stored);
            },
            BLOCKING_EXECUTOR)
        .thenCompose(broker.sending()::send);
  }

  private RuntimeException notStored(String origin, Need publishPermissions) {
    return permissionChecker.rejection(
        ("the message that was sent back is not stored in its origin topic %s, and user %s"
                + " may not Pub %s")
            .formatted(
                origin, permissionChecker.user().name(), publishPermissions.resource().text()));
  }

  @Override
  public CompletionStage<SendReceipt> sendBatch(BatchSendRequest request) {
    return PermissionChecker.checkThenCall(
        () -> permissionChecker.requireTopic(request.envelope().topic(), PermissionChecker.PUB),
        () -> broker.sending().sendBatch(request));
  }

  @Override
  public CompletionStage<Void> sendBack(SendBackRequest request) {
    return PermissionChecker.checkThenCall(
        () -> permissionChecker.requireGroup(request.consumerGroup(), PermissionChecker.SUB),
        () ->
            CompletableFuture.runAsync(() -> requireToConsume(request), BLOCKING_EXECUTOR)
                .thenCompose(_ -> broker.sending().sendBack(request)));
  }

  /**
   * Throws unless the caller may consume the message that it sends back. A store position always
   * refers to the same message, so the message cannot change after this check.
   */
  private void requireToConsume(SendBackRequest request) {
    Optional<Message> found = broker.offsets().at(request.position());
    found.ifPresent(message ->
        permissionChecker.requireWithoutNamingTopic(
            message, PermissionChecker.SUB, "send back the message at this address"));
  }

  /**
   * A reply goes to the client named in the reply's properties, whatever topic the request states,
   * so the permission is checked on the cluster's reply topic.
   */
  @Override
  public CompletionStage<SendReceipt> reply(SendRequest request) {
    return PermissionChecker.checkThenCall(
        () ->
            permissionChecker.requireTopic(
                broker.identity().cluster() + REPLIES, PermissionChecker.PUB),
        () -> broker.sending().reply(request));
  }

  @Override
  public CompletionStage<String> recall(String topic, String recallHandle) {
    return PermissionChecker.checkThenCall(
        () -> {
          permissionChecker.requireTopic(topic, PermissionChecker.PUB);
          if (MessageOrigin.isRetryOrDeadLetter(topic)) {
            // Only a super user may recall a retry or dead letter. The message may come from any
            // topic, and a recall would lose the message for the group.
            permissionChecker.requireSuperUser(
                "recall a message from a retry or dead-letter topic");
          }
        },
        () ->
            topic.equals(SagaDesk.TOPIC)
                ? recallSagaMessage(recallHandle)
                : broker.sending().recall(topic, recallHandle));
  }

  private CompletionStage<String> recallSagaMessage(String recallHandle) {
    return CompletableFuture.runAsync(
            () ->
                broker
                    .operations()
                    .messageAdmin()
                    .recallable(recallHandle)
                    .forEach(held -> CheckedSagas.requireToDecide(broker, permissionChecker, held)),
            BLOCKING_EXECUTOR)
        .thenCompose(_ -> broker.sending().recall(SagaDesk.TOPIC, recallHandle));
  }

  @Override
  public TransactionServices transactions() {
    return new CheckedTransactions(broker, broker.sending().transactions(), permissionChecker);
  }

  @Override
  public JointServices multiMessageTransactions() {
    return new CheckedMultiMessageTx(
        broker, broker.sending().multiMessageTransactions(), permissionChecker);
  }
}
