package io.escrowmq.openmessaging.standard;

import io.escrowmq.light.Outcome;
import io.escrowmq.openmessaging.core.Connection;
import io.escrowmq.openmessaging.core.DriverException;
import io.escrowmq.openmessaging.core.DriverSettings;
import io.escrowmq.openmessaging.core.Fetched;
import io.escrowmq.openmessaging.core.HeldMessage;
import io.escrowmq.openmessaging.core.Problem;
import io.escrowmq.openmessaging.core.Sender;
import io.escrowmq.openmessaging.core.Signer;
import io.openmessaging.Future;
import io.openmessaging.interceptor.ProducerInterceptor;
import io.openmessaging.message.Header;
import io.openmessaging.message.Message;
import io.openmessaging.producer.Producer;
import io.openmessaging.producer.SendResult;
import io.openmessaging.producer.TransactionStateCheckListener;
import io.openmessaging.producer.TransactionalResult;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Sends messages. Thread-safe. */
final class EscrowProducer extends Service<EscrowProducer.Running> implements Producer {

  private static final Logger log = LoggerFactory.getLogger(EscrowProducer.class);

  private final DriverSettings settings;
  private final QueueNames names;
  private final @Nullable TransactionStateCheckListener checkListener;
  private final List<ProducerInterceptor> interceptors = new CopyOnWriteArrayList<>();

  /**
   * The resources of a started producer.
   */
  record Running(Sender sender, MessageMapping mapping, QueueRules rules) {}

  /** The id of a sent message. */
  private record Sent(String messageId) implements SendResult {}

  EscrowProducer(
      DriverSettings settings,
      QueueNames names,
      @Nullable TransactionStateCheckListener checkListener) {
    this.settings = settings;
    this.names = names;
    this.checkListener = checkListener;
  }

  @Override
  Running open() {
    Sender sender =
        Sender.start(
            settings,
            new Signer(settings),
            settings.producerGroup(checkListener),
            checkListener == null ? null : this::check);
    return new Running(
        sender,
        new MessageMapping(names, sender.connection()),
        new QueueRules(sender.connection()));
  }

  @Override
  void close(Running ending) {
    ending.sender().close();
  }

  @Override
  Connection connection() {
    return running().sender().connection();
  }

  @Override
  QueueNames names() {
    return names;
  }

  @Override
  public Message createMessage(String queue, byte[] body) {
    return EscrowAccessPoint.message(queue, body);
  }

  @Override
  public SendResult send(Message message) {
    return Errors.translated(() -> {
      Interception interception = new Interception(interceptors, List.of(message));
      for (Outgoing each : outgoing(message)) {
        running().sender().send(each.message(), each.placement());
      }
      interception.sent();
      return new Sent(message.header().getMessageId());
    });
  }

  @Override
  public void send(List<Message> messages) {
    Errors.run(() -> {
      Interception interception = new Interception(interceptors, messages);
      Parcel parcel = Parcel.of(outgoing(messages));
      parcel.batches().forEach(running().sender()::send);
      parcel.single().forEach(each -> running().sender().send(each.message(), each.placement()));
      interception.sent();
    });
  }

  @Override
  public Future<SendResult> sendAsync(Message message) {
    return sendAsync(List.of(message));
  }

  @Override
  public Future<SendResult> sendAsync(List<Message> messages) {
    try {
      Interception interception = new Interception(interceptors, messages);
      Sender sender = running().sender();
      Parcel parcel = Parcel.of(outgoing(messages));
      List<CompletableFuture<?>> results = new ArrayList<>();
      parcel.batches().forEach(batch -> results.add(sender.sendAsync(batch)));
      parcel
          .single()
          .forEach(each -> results.add(sender.sendAsync(each.message(), each.placement())));
      String ids =
          messages.stream()
              .map(each -> each.header().getMessageId())
              .collect(Collectors.joining(","));
      return new SendFuture<>(
          CompletableFuture.allOf(results.toArray(CompletableFuture<?>[]::new))
              .thenApply(stored -> {
                interception.sent();
                return new Sent(ids);
              }));
    } catch (DriverException e) {
      return new SendFuture<>(CompletableFuture.failedFuture(e));
    }
  }

  @Override
  public void sendOneway(Message message) {
    sendOneway(List.of(message));
  }

  /**
   * Logs driver errors instead of throwing them, because the standard allows no exception here.
   */
  @Override
  public void sendOneway(List<Message> messages) {
    try {
      Interception interception = new Interception(interceptors, messages);
      for (Outgoing each : outgoing(messages)) {
        running().sender().sendOneway(each.message(), each.placement());
      }
      interception.sent();
    } catch (DriverException e) {
      log.warn("A one-way send failed; its messages are lost", e);
    }
  }

  @Override
  public void addInterceptor(ProducerInterceptor interceptor) {
    interceptors.add(interceptor);
  }

  @Override
  public void removeInterceptor(ProducerInterceptor interceptor) {
    interceptors.remove(interceptor);
  }

  @Override
  public TransactionalResult prepare(Message message) {
    return Errors.translated(() -> {
      if (checkListener == null) {
        throw new DriverException(
            Problem.TRANSACTION,
            "this producer has no listener for transaction check-backs: create it with" + " createProducer(TransactionStateCheckListener)");
      }
      Interception interception = new Interception(interceptors, List.of(message));
      List<HeldMessage> held = hold(outgoing(message));
      interception.sent();
      String id = message.header().getMessageId();
      message.extensionHeader().ifPresent(extension -> extension.setTransactionId(id));
      return new Prepared(id, id, held);
    });
  }

  /**
   * Sends all messages as half messages. If one fails, rolls back those already sent.
   */
  private List<HeldMessage> hold(List<Outgoing> messages) {
    List<HeldMessage> held = new ArrayList<>();
    try {
      for (Outgoing each : messages) {
        MessageMapping.inTransaction(each.message());
        held.add(running().sender().hold(each.message(), each.placement()));
      }
      return List.copyOf(held);
    } catch (DriverException e) {
      try {
        held.forEach(HeldMessage::rollback);
      } catch (DriverException undecided) {
        e.addSuppressed(undecided);
      }
      throw e;
    }
  }

  private List<Outgoing> outgoing(List<Message> messages) {
    if (messages.isEmpty()) {
      throw new DriverException(Problem.BAD_REQUEST, "the list of messages is empty");
    }
    return messages.stream().flatMap(each -> outgoing(each).stream()).toList();
  }

  /**
   * Returns a copy for each routing target, followed by the message itself. The original comes last, so that the copies are stored once the original is.
   */
  private List<Outgoing> outgoing(Message message) {
    Running now = running();
    String topic = names.topic(message.header().getDestination());
    stamp(message, now.sender());
    List<Outgoing> all = new ArrayList<>();
    for (String target : now.rules().targets(topic)) {
      all.add(
          new Outgoing(now.mapping().toServer(message, target), MessageMapping.orderOnly(message)));
    }
    all.add(
        new Outgoing(now.mapping().toServer(message, topic), MessageMapping.placement(message)));
    return all;
  }

  /**
   * Sets the headers that the standard requires a message to have when the send returns.
   */
  private static void stamp(Message message, Sender sender) {
    Header header = message.header();
    if (header.getMessageId() == null) {
      header.setMessageId(sender.newId());
    }
    header.setBornTimestamp(System.currentTimeMillis());
    header.setBornHost(sender.host());
  }

  private Outcome check(Fetched message) {
    CheckAnswer answer = new CheckAnswer();
    TransactionStateCheckListener listener = checkListener;
    if (listener != null) {
      listener.check(MessageMapping.asked(message, names), answer);
    }
    return answer.end();
  }
}
