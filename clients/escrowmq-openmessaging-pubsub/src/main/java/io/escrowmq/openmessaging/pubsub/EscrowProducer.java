package io.escrowmq.openmessaging.pubsub;

import io.escrowmq.openmessaging.core.DriverException;
import io.escrowmq.openmessaging.core.DriverSettings;
import io.openmessaging.api.Message;
import io.openmessaging.api.OnExceptionContext;
import io.openmessaging.api.Producer;
import io.openmessaging.api.SendCallback;
import io.openmessaging.api.SendResult;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Sends messages. Thread-safe. */
final class EscrowProducer extends PubSubProducerBase implements Producer {

  private static final Logger log = LoggerFactory.getLogger(EscrowProducer.class);

  private volatile Executor callbacks = Runnable::run;

  EscrowProducer(DriverSettings settings, DriverPayloadCodec driverPayloadCodec) {
    super(settings, driverPayloadCodec);
  }

  @Override
  public SendResult send(Message message) {
    return PubSubExceptions.translated(() -> send(message, MessageMapping.toServer(message)));
  }

  /** Logs driver errors instead of throwing them, because the API allows no exception here. */
  @Override
  public void sendOneway(Message message) {
    try {
      running().sendOneway(MessageMapping.toServer(message));
    } catch (DriverException e) {
      log.warn("A one-way send failed; the message is lost", e);
    }
  }

  @Override
  public void sendAsync(Message message, SendCallback callback) {
    CompletableFuture<?> unused =
        startSend(message)
            .handleAsync(
                (stored, failure) -> {
                  notifyCallback(message, callback, stored, failure);
                  return true;
                },
                callbacks);
  }

  private CompletableFuture<String> startSend(Message message) {
    try {
      return running().sendAsync(MessageMapping.toServer(message));
    } catch (DriverException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  private static void notifyCallback(
      Message message,
      SendCallback callback,
      @Nullable String stored,
      @Nullable Throwable failure) {
    try {
      if (stored != null) {
        callback.onSuccess(MessageMapping.stored(message, stored, new SendResult()));
      } else {
        OnExceptionContext context = new OnExceptionContext();
        context.setTopic(message.getTopic());
        context.setMessageId(message.getMsgID());
        context.setException(PubSubExceptions.ofFailure(failure));
        callback.onException(context);
      }
    } catch (RuntimeException e) {
      log.warn("A callback for a message to {} failed", message.getTopic(), e);
    }
  }

  @Override
  public void setCallbackExecutor(ExecutorService executor) {
    callbacks = executor;
  }
}
