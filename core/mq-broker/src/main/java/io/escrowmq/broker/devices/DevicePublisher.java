package io.escrowmq.broker.devices;

import io.escrowmq.broker.messages.SendRequestEncoder;
import io.escrowmq.broker.runtime.BrokerAdmissionControl;
import io.escrowmq.broker.runtime.BrokerCounters;
import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.broker.runtime.MessageWriter;
import io.escrowmq.broker.sending.AdmittedMessage;
import io.escrowmq.broker.sending.IdempotentMessageWriter;
import io.escrowmq.broker.sending.MessageAdmission;
import io.escrowmq.broker.sending.SendOrigin;
import io.escrowmq.broker.topics.QueueSelector;
import io.escrowmq.broker.topics.TopicManager;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.DevicePaths;
import io.escrowmq.spi.protocol.DeviceSend;
import io.escrowmq.spi.protocol.DeviceServices;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.SendServices;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.access.PathRights;
import io.escrowmq.spi.protocol.security.Caller;
import io.escrowmq.spi.protocol.security.Principal;
import io.escrowmq.spi.storage.LateOutcome;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.WriteBatch;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Publishes messages from devices. Each message is validated and encoded like any other, then
 * stored in one batch with its table rows.
 */
public final class DevicePublisher implements DeviceServices.WriteBuffer {

  private final BrokerAdmissionControl admissionControl;
  private final TopicManager topics;
  private final MessageAdmission admission;
  private final MessageWriter messageWriter;
  private final IdempotentMessageWriter keyed;
  private final BrokerCounters counters;

  private final PathRights permissions;
  private final RetainedMessageStore retained;
  private final DeviceMessageBatcher batcher;

  public DevicePublisher(
      BrokerAdmissionControl admissionControl,
      TopicManager topics,
      MessageAdmission admission,
      MessageWriter messageWriter,
      IdempotentMessageWriter keyed,
      BrokerCounters counters,
      PathRights permissions,
      DeviceAdmin admin) {
    this.admissionControl = admissionControl;
    this.topics = topics;
    this.admission = admission;
    this.messageWriter = messageWriter;
    this.keyed = keyed;
    this.counters = counters;

    this.permissions = permissions;
    this.retained = admin.retainedStore();
    this.batcher = new DeviceMessageBatcher(admissionControl, messageWriter, counters);
  }

  @Override
  public CompletionStage<Boolean> publish(Caller caller, DeviceSend send) {
    return publish(new DeviceMessageBatcher.Sender(), caller, send);
  }

  private CompletionStage<Boolean> publish(
      DeviceMessageBatcher.Sender sender, Caller caller, DeviceSend send) {
    // A message is buffered only if its topic exists. If the topic had to be created first, the
    // message could reach the buffer after the caller's flush.
    boolean mayWait =
        !send.retain() && send.rows().isEmpty() && topics.find(send.request().topic()) != null;
    return mayWait
        ? BrokerExceptions.translateStage(() -> buffer(sender, caller, send))
        : publishNow(sender, caller, send);
  }

  private CompletionStage<Boolean> publishNow(
      DeviceMessageBatcher.Sender sender, Caller caller, DeviceSend send) {
    return BrokerExceptions.translateStage(() -> {
      batcher.flushFor(sender);
      return publishDirectly(caller, send);
    });
  }

  @Override
  public DeviceServices.WriteBuffer forConnection() {
    DeviceMessageBatcher.Sender sender = new DeviceMessageBatcher.Sender();
    return new DeviceServices.WriteBuffer() {
      @Override
      public CompletionStage<Boolean> publish(Caller caller, DeviceSend send) {
        return DevicePublisher.this.publish(sender, caller, send);
      }

      @Override
      public CompletionStage<Boolean> publishNow(Caller caller, DeviceSend send) {
        return DevicePublisher.this.publishNow(sender, caller, send);
      }

      @Override
      public void flush() {
        batcher.flush();
      }
    };
  }

  @Override
  public void flush() {
    batcher.flush();
  }

  private CompletionStage<Boolean> buffer(
      DeviceMessageBatcher.Sender sender, Caller caller, DeviceSend send) {
    String path = authorize(caller, send.request());
    return admission.withTopic(
        withDeviceTemplate(send.request()),
        SendOrigin.DEVICE,
        (request, topic) -> {
          AdmittedMessage.MessageWrite write = admit(request, path, topic).toWrite();
          if (DeviceMessageBatcher.accepts(write)) {
            return batcher.add(sender, write);
          }
          batcher.flushFor(sender);
          return write(write, List.of(), send);
        });
  }

  CompletionStage<Boolean> publishDirectly(Caller caller, DeviceSend send) {
    DeviceTables.check(send.rows());
    String path = authorize(caller, send.request());
    if (send.retain() && !retained.isLoaded()) {
      DeviceSend owned =
          new DeviceSend(
              SendRequestEncoder.withCopiedBody(send.request()),
              true,
              send.rows(),
              send.mayExpire());
      return BrokerExceptions.unwrapped(
          retained.loadAsync().thenCompose(_ -> publishDirectly(caller, owned)));
    }
    return admission.withTopic(
        withDeviceTemplate(send.request()),
        SendOrigin.DEVICE,
        (request, topic) -> store(admit(request, path, topic), path, userOf(caller), send));
  }

  /** See {@link DeviceServices#publishEvent}. */
  CompletionStage<Boolean> publishEvent(SendRequest request) {
    TopicConfig found = topics.find(request.topic());
    CompletionStage<TopicConfig> topic =
        found == null
            ? topics.ensureForDevices(request.topic())
            : CompletableFuture.completedFuture(found);
    DeviceSend send = new DeviceSend(request, false, List.of());
    return BrokerExceptions.unwrapped(
        topic.thenCompose(it -> store(admit(request, "", it), "", "", send)));
  }

  private AdmittedMessage admit(SendRequest request, String path, TopicConfig topic) {
    return admission.admit(request, topic, queueFor(request, path, topic), SendOrigin.DEVICE);
  }

  private static String userOf(Caller caller) {
    return caller.user().map(Principal::name).orElse("");
  }

  CompletionStage<SendServices.SentOnce> publishOnce(
      Caller caller, SendRequest sent, SendServices.SendKey key) {
    SendServices.SendKey own = key.ownedBy(userOf(caller));
    String path = authorize(caller, sent);
    batcher.flush();
    return admission.withTopic(
        withDeviceTemplate(sent),
        SendOrigin.DEVICE,
        (request, topic) -> {
          SendRequest placed =
              request.toBuilder().queue(queueFor(request, path, topic).queue()).build();
          return admissionControl.serve(() -> keyed.send(placed, own, SendOrigin.DEVICE));
        });
  }

  /**
   * Replaces the request's template for topic creation. A device may not choose the configuration
   * of an auto-created topic, and can subscribe only to a topic that stays on this broker.
   */
  private static SendRequest withDeviceTemplate(SendRequest request) {
    return request.toBuilder().newTopic(SendRequest.ONE_BROKER_TEMPLATE, 0).build();
  }

  /** Checks that the caller may publish to the request's device path, and returns that path. */
  private String authorize(Caller caller, SendRequest request) {
    Optional<String> level = DevicePaths.levelOf(request.topic());
    if (level.isEmpty() || !topics.isApplicationTopic(request.topic())) {
      throw new BrokerException(
          ErrorCode.NO_PERMISSION,
          "the topic " + request.topic() + " belongs to the system; devices may not send to it",
          "Send to an application topic.");
    }
    String path =
        DevicePaths.pathOf(
            level.get(),
            MessageProperties.find(request.propertiesText(), MessageProperties.TAGS).orElse(""));
    permissions.requireToPublish(caller, path);
    return path;
  }

  /**
   * Selects the queue by the broker's rule, or else from the message's path. A producer that uses
   * the path as its ordering key selects the same queue.
   */
  private QueueId queueFor(SendRequest request, String path, TopicConfig topic) {
    QueueSelector selector = topics.queueSelector();
    return new QueueId(
        topic.name(),
        selector
            .select(topic, request.propertiesText(), QueueSelector.ANY_QUEUE)
            .orElseGet(() -> selector.queueOfKey(topic, path)));
  }

  private CompletionStage<Boolean> store(
      AdmittedMessage admitted, String path, String user, DeviceSend send) {
    if (send.retain() && admitted.scan().hasDelay()) {
      throw SendOrigin.DEVICE.unsupportedKind();
    }
    AdmittedMessage.MessageWrite write = admitted.toWrite();
    if (!send.retain()) {
      return write(write, List.of(), send);
    }
    Message message = write.message();
    RetainedMessageStore.PathChange change =
        message.bodyLength() > 0
            ? retained.put(path, user, message, send.mayExpire())
            : retained.delete(path);
    return BrokerExceptions.unwrapped(
        BrokerExceptions.translateStage(() -> write(write, change.mutations(), send))
            .whenComplete((applied, failure) ->
                LateOutcome.of(failure)
                    .ifPresentOrElse(
                        late ->
                            late.whenKnown((receipt, _) ->
                                change.completed().accept(receipt != null && receipt.applied())),
                        () -> change.completed().accept(failure == null && applied))));
  }

  private CompletionStage<Boolean> write(
      AdmittedMessage.MessageWrite write, List<Mutation> retainedRows, DeviceSend send) {
    batcher.flush();
    return messageWriter.write(
        WriteBatch.builder().add(write.mutation()).addAll(retainedRows).addAll(send.rows()).build(),
        write.message().size(),
        receipt -> {
          if (receipt.applied()) {
            write.onStored(counters);
          }
          return receipt.applied();
        });
  }
}
