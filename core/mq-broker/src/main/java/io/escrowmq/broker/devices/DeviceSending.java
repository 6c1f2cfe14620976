package io.escrowmq.broker.devices;

import io.escrowmq.broker.messages.DeliveryTimes;
import io.escrowmq.broker.messages.Encoder;
import io.escrowmq.broker.messages.PropertyScan;
import io.escrowmq.broker.messages.StoredProperties;
import io.escrowmq.broker.runtime.Failures;
import io.escrowmq.broker.sending.SendChecks;
import io.escrowmq.broker.sending.Sending;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.broker.topics.Topics;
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
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.WriteBatch;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** The way of a device's message: checked and encoded as all others, then stored with its rows. */
final class DeviceSending {

  private final Sending.Parts parts;
  private final SendServices usual;
  private final TimeSource time;
  private final SendChecks checks;
  private final StoredProperties properties;
  private final DeliveryTimes deliveryTimes;
  private final PathRights rights;
  private final RetainedRows retained;

  DeviceSending(
      Sending.Parts parts,
      SendServices usual,
      BrokerSettings settings,
      TimeSource time,
      PathRights rights,
      RetainedRows retained) {
    this.parts = parts;
    this.usual = usual;
    this.time = time;
    this.checks = new SendChecks(settings, parts.ids(), parts.topics());
    this.properties = new StoredProperties(settings.cluster(), settings.region());
    this.deliveryTimes = DeliveryTimes.by(settings);
    this.rights = rights;
    this.retained = retained;
  }

  CompletionStage<Boolean> publish(Caller caller, DeviceSend send) {
    DeviceTables.check(send.rows());
    return admit(
        caller,
        send.request(),
        (request, path, topic) ->
            place(new DeviceSend(request, send.retain(), send.rows()), path, topic));
  }

  CompletionStage<SendServices.SentOnce> publishOnce(
      Caller caller, SendRequest sent, SendServices.SendKey key) {
    SendServices.SendKey own = key.ownedBy(caller.user().map(Principal::name).orElse(""));
    return admit(
        caller,
        sent,
        (request, path, topic) ->
            usual.sendOnce(
                request.toBuilder().queue(queueFor(request, path, topic).queue()).build(), own));
  }

  /** What is done with a message once its topic is there. */
  private interface Placing<T> {
    CompletionStage<T> place(SendRequest request, String path, TopicConfig topic);
  }

  private <T> CompletionStage<T> admit(Caller caller, SendRequest request, Placing<T> placing) {
    String path = pathOf(request);
    rights.requireToPublish(caller, path);
    parts.gate().checkOpen();
    checks.checkSize(request);
    TopicConfig topic = parts.topics().find(request.topic());
    if (topic != null) {
      return placing.place(request, path, topic);
    }
    SendRequest owned = Encoder.owned(request);
    return parts
        .gate()
        .during(() ->
            Failures.unwrapped(
                parts
                    .topics()
                    .createForSend(request.topic(), "", 0)
                    .thenCompose(made -> placing.place(owned, path, made))));
  }

  private String pathOf(SendRequest request) {
    Optional<String> level = DevicePaths.levelOf(request.topic());
    if (level.isEmpty() || DeviceQueues.isOfTheSystem(parts.topics(), request.topic())) {
      throw new BrokerException(
          ErrorCode.NO_PERMISSION,
          "the topic " + request.topic() + " belongs to the system; no device may send to it",
          "Send to a topic of your own.");
    }
    return DevicePaths.pathOf(
        level.get(),
        MessageProperties.find(request.propertiesText(), MessageProperties.TAGS).orElse(""));
  }

  private CompletionStage<Boolean> place(DeviceSend send, String path, TopicConfig topic) {
    SendRequest request = send.request();
    PropertyScan scan = PropertyScan.sentBy(request.producerGroup(), request.propertiesText());
    checks.checkKind(topic, scan);
    if (scan.wantsTransaction() || (send.retain() && scan.wantsDelay())) {
      throw new BrokerException(
          ErrorCode.MESSAGE_ILLEGAL,
          "a message of a device can be neither in a transaction, nor retained and delayed",
          "Send it at its time, or without retaining it.");
    }
    String key = scan.uniqueKey == null ? parts.ids().uniqueKey() : scan.uniqueKey;
    String text = properties.of(request.propertiesText(), scan, key);
    Message message = parts.encoder().plain(request, queueFor(request, path, topic), text);
    long deliverAtMs = scan.wantsDelay() ? deliveryTimes.of(scan, time.nowMs()) : DeliveryTimes.NOW;
    return deliverAtMs == DeliveryTimes.NOW
        ? append(message, path, send)
        : parts.delayed().holdWith(message, key, deliverAtMs, send.rows());
  }

  /** That of producers whose ordering key is the path. */
  private QueueId queueFor(SendRequest request, String path, TopicConfig topic) {
    Topics.requireWritable(topic);
    String order =
        MessageProperties.find(request.propertiesText(), PropertyNames.ORDERING_KEY).orElse(path);
    return new QueueId(topic.name(), Math.abs(order.hashCode() % Math.max(1, topic.writeQueues())));
  }

  private CompletionStage<Boolean> append(Message message, String path, DeviceSend send) {
    int size = message.size();
    boolean keeps = message.bodyLength() > 0;
    WriteBatch.Builder batch =
        WriteBatch.builder().add(new Mutation.Append(message.queueId(), message));
    if (send.retain()) {
      batch.addAll(keeps ? retained.put(path, message) : RetainedRows.delete(path));
    }
    return parts
        .inlet()
        .write(
            batch.addAll(send.rows()).build(),
            size,
            receipt -> {
              if (receipt.applied()) {
                parts.counters().sent(message.topic(), 1, size);
                if (send.retain()) {
                  retained.written(path, keeps);
                }
              }
              return receipt.applied();
            });
  }
}
