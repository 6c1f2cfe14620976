package io.escrowmq.openmessaging.pubsub;

import io.escrowmq.light.Outcome;
import io.escrowmq.openmessaging.core.DriverMessageDraft;
import io.escrowmq.openmessaging.core.DriverSender;
import io.escrowmq.openmessaging.core.DriverSettings;
import io.escrowmq.openmessaging.core.FetchedMessage;
import io.openmessaging.api.Message;
import io.openmessaging.api.MessageBuilder;
import io.openmessaging.api.ProducerBase;
import io.openmessaging.api.SendResult;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The base class of the producers. Thread-safe. */
abstract class PubSubProducerBase extends PubSubClientBase<DriverSender> implements ProducerBase {

  private final DriverPayloadCodec driverPayloadCodec;

  PubSubProducerBase(DriverSettings settings, DriverPayloadCodec driverPayloadCodec) {
    super(settings);
    this.driverPayloadCodec = driverPayloadCodec;
  }

  @Override
  DriverSender open() {
    return open(settings().producerGroup(null), null);
  }

  /** Connects a producer of the given group, with an optional handler for check-backs. */
  final DriverSender open(String group, @Nullable Function<FetchedMessage, Outcome> checks) {
    return DriverSender.start(settings(), driverCredentials(), group, checks);
  }

  @Override
  final void close(DriverSender ending) {
    ending.close();
  }

  final DriverPayloadCodec driverPayloadCodec() {
    return driverPayloadCodec;
  }

  /** Sends a message and waits until it is stored. */
  final SendResult send(Message message, DriverMessageDraft mapped) {
    return MessageMapping.stored(message, running().send(mapped), new SendResult());
  }

  @Override
  public final <T> MessageBuilder<T> messageBuilder() {
    return driverPayloadCodec.builder();
  }
}
