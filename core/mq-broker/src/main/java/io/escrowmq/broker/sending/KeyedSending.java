package io.escrowmq.broker.sending;

import io.escrowmq.broker.messages.DeliveryTimes;
import io.escrowmq.broker.messages.Encoder;
import io.escrowmq.broker.messages.PropertyScan;
import io.escrowmq.broker.messages.StoredProperties;
import io.escrowmq.broker.runtime.Ids;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.SendServices.SendKey;
import io.escrowmq.spi.protocol.SendServices.SentOnce;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.TimeSource;
import java.util.concurrent.CompletionStage;

/** The way of a message with a key: checked and encoded as all others, then stored once. */
final class KeyedSending {

  private final Sending.Parts parts;
  private final TimeSource time;
  private final SendChecks checks;
  private final StoredProperties properties;
  private final DeliveryTimes deliveryTimes;

  KeyedSending(
      Sending.Parts parts,
      TimeSource time,
      SendChecks checks,
      StoredProperties properties,
      DeliveryTimes deliveryTimes) {
    this.parts = parts;
    this.time = time;
    this.checks = checks;
    this.properties = properties;
    this.deliveryTimes = deliveryTimes;
  }

  CompletionStage<SentOnce> send(SendRequest request, SendKey key) {
    if (TopicNames.isRetry(request.topic()) || TopicNames.isDeadLetter(request.topic())) {
      throw unfit("a message for the retry or dead-letter topic " + request.topic());
    }
    checks.checkSize(request);
    TopicConfig topic = parts.topics().find(request.topic());
    if (topic != null) {
      return place(request, topic, key);
    }
    SendRequest owned = Encoder.owned(request);
    return parts.create(owned).thenCompose(made -> place(owned, made, key));
  }

  private CompletionStage<SentOnce> place(SendRequest request, TopicConfig topic, SendKey key) {
    QueueId queue = checks.queueFor(request, topic);
    PropertyScan scan = PropertyScan.sentBy(request.producerGroup(), request.propertiesText());
    checks.checkKind(topic, scan);
    if (scan.wantsTransaction()) {
      throw unfit("a half message");
    }
    HoldId id = Ids.ofKey(key, scan.wantsDelay());
    String uniqueKey = scan.uniqueKey == null ? Ids.uniqueKeyOf(id) : scan.uniqueKey;
    String text = properties.of(request.propertiesText(), scan, uniqueKey);
    Message message = parts.encoder().plain(request, queue, text);
    return store(id, message, scan).thenApply(sent -> counted(message, sent));
  }

  private CompletionStage<SentOnce> store(HoldId id, Message message, PropertyScan scan) {
    if (!scan.wantsDelay()) {
      return parts.keyed().append(id, message);
    }
    long nowMs = time.nowMs();
    // A time that has passed meanwhile is no reason to look for the message under the other id.
    return parts.keyed().hold(id, message, Math.max(nowMs, deliveryTimes.of(scan, nowMs)));
  }

  private SentOnce counted(Message message, SentOnce sent) {
    if (sent instanceof SentOnce.Stored stored) {
      if (stored.repeated()) {
        parts.counters().repeated.increment();
      } else {
        parts.counters().sent(message.topic(), 1, message.size());
      }
    }
    return sent;
  }

  private static BrokerException unfit(String what) {
    return new BrokerException(
        ErrorCode.INVALID_PARAMETER, what + " cannot have a key", "Send it without one.");
  }
}
