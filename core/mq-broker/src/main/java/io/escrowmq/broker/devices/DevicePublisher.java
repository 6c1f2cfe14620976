package io.escrowmq.broker.devices;

import io.escrowmq.broker.sending.AdmittedMessage;
import io.escrowmq.broker.sending.MessageAdmission;
import io.escrowmq.broker.sending.SendOrigin;
import io.escrowmq.broker.sending.SendService;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.DevicePaths;
import io.escrowmq.spi.protocol.DeviceSend;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.SendServices;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.access.PathRights;
import io.escrowmq.spi.protocol.messages.PropertyNames;
import io.escrowmq.spi.protocol.security.Caller;
import io.escrowmq.spi.protocol.security.Principal;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.WriteBatch;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * Publishes messages from devices. Each message is validated and encoded like any other, then
 * stored in one batch with its table rows.
 */
final class DevicePublisher {

  private final SendService.Dependencies dependencies;
  private final SendServices sendServices;
  private final PathRights permissions;
  private final RetainedMessageStore retained;

  DevicePublisher(
      SendService.Dependencies dependencies,
      SendServices sendServices,
      PathRights permissions,
      RetainedMessageStore retained) {
    this.dependencies = dependencies;
    this.sendServices = sendServices;
    this.permissions = permissions;
    this.retained = retained;
  }

  CompletionStage<Boolean> publish(Caller caller, DeviceSend send) {
    DeviceTables.check(send.rows());
    String path = authorize(caller, send.request());
    return dependencies
        .admission()
        .withTopic(
            withoutTemplate(send.request()),
            SendOrigin.DEVICE,
            (request, topic) -> {
              QueueId queue = queueFor(request, path, topic);
              return store(
                  dependencies.admission().admit(request, topic, queue, SendOrigin.DEVICE),
                  path,
                  send);
            });
  }

  CompletionStage<SendServices.SentOnce> publishOnce(
      Caller caller, SendRequest sent, SendServices.SendKey key) {
    SendServices.SendKey own = key.ownedBy(caller.user().map(Principal::name).orElse(""));
    String path = authorize(caller, sent);
    return dependencies
        .admission()
        .withTopic(
            withoutTemplate(sent),
            SendOrigin.KEYED,
            (request, topic) ->
                sendServices.sendOnce(
                    request.toBuilder().queue(queueFor(request, path, topic).queue()).build(),
                    own));
  }

  /**
   * Removes the request's template for topic creation, because a device may not choose the
   * configuration of an auto-created topic.
   */
  private static SendRequest withoutTemplate(SendRequest request) {
    return request.toBuilder().newTopic("", 0).build();
  }

  /** Checks that the caller may publish to the request's device path, and returns that path. */
  private String authorize(Caller caller, SendRequest request) {
    Optional<String> level = DevicePaths.levelOf(request.topic());
    if (level.isEmpty() || DeviceQueues.isSystemTopic(dependencies.topics(), request.topic())) {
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
   * Selects the queue from the message's ordering key, or from its path if it has none. A producer
   * that uses the path as its ordering key selects the same queue.
   */
  private static QueueId queueFor(SendRequest request, String path, TopicConfig topic) {
    String order =
        MessageProperties.find(request.propertiesText(), PropertyNames.ORDERING_KEY).orElse(path);
    return new QueueId(topic.name(), MessageAdmission.queueOfKey(order, topic));
  }

  private CompletionStage<Boolean> store(AdmittedMessage admitted, String path, DeviceSend send) {
    if (send.retain() && admitted.scan().hasDelay()) {
      throw SendOrigin.DEVICE.unsupportedKind();
    }
    AdmittedMessage.MessageWrite write = admitted.toWrite();
    Message message = write.message();
    boolean hasBody = message.bodyLength() > 0;
    WriteBatch.Builder batch = WriteBatch.builder().add(write.mutation());
    if (send.retain()) {
      batch.addAll(hasBody ? retained.put(path, message) : RetainedMessageStore.delete(path));
    }
    return dependencies
        .messageWriter()
        .write(
            batch.addAll(send.rows()).build(),
            message.size(),
            receipt -> {
              if (receipt.applied()) {
                write.onStored(dependencies.counters(), dependencies.delivery());
                if (send.retain()) {
                  retained.written(path, hasBody);
                }
              }
              return receipt.applied();
            });
  }
}
