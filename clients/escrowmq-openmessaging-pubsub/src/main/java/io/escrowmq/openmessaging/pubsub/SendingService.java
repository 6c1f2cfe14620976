package io.escrowmq.openmessaging.pubsub;

import io.escrowmq.light.Outcome;
import io.escrowmq.openmessaging.core.Draft;
import io.escrowmq.openmessaging.core.DriverSettings;
import io.escrowmq.openmessaging.core.Fetched;
import io.escrowmq.openmessaging.core.Sender;
import io.openmessaging.api.Message;
import io.openmessaging.api.MessageBuilder;
import io.openmessaging.api.ProducerBase;
import io.openmessaging.api.SendResult;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The base class of the producers. Thread-safe.
 */
abstract class SendingService extends Service<Sender> implements ProducerBase {

  private final Payloads payloads;

  SendingService(DriverSettings settings, Payloads payloads) {
    super(settings);
    this.payloads = payloads;
  }

  @Override
  Sender open() {
    return open(settings().producerGroup(null), null);
  }

  /**
   * Connects a producer of the given group, with an optional handler for check-backs.
   */
  final Sender open(String group, @Nullable Function<Fetched, Outcome> checks) {
    return Sender.start(settings(), signer(), group, checks);
  }

  @Override
  final void close(Sender ending) {
    ending.close();
  }

  final Payloads payloads() {
    return payloads;
  }

  /**
   * Sends a message and waits until it is stored.
   */
  final SendResult send(Message message, Draft mapped) {
    return MessageMapping.stored(
        message, running().send(mapped, MessageMapping.placement(mapped)), new SendResult());
  }

  @Override
  public final <T> MessageBuilder<T> messageBuilder() {
    return payloads.builder();
  }
}
