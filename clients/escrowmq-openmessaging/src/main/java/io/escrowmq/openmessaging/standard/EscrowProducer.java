package io.escrowmq.openmessaging.standard;

import io.escrowmq.light.Outcome;
import io.escrowmq.openmessaging.core.DriverConnection;
import io.escrowmq.openmessaging.core.DriverCredentials;
import io.escrowmq.openmessaging.core.DriverErrorCode;
import io.escrowmq.openmessaging.core.DriverException;
import io.escrowmq.openmessaging.core.DriverMessageDraft;
import io.escrowmq.openmessaging.core.DriverSender;
import io.escrowmq.openmessaging.core.DriverSettings;
import io.escrowmq.openmessaging.core.FetchedMessage;
import io.escrowmq.openmessaging.core.HeldMessage;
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
final class EscrowProducer extends StandardClientBase<EscrowProducer.ProducerResources>
    implements Producer {

  private static final Logger log = LoggerFactory.getLogger(EscrowProducer.class);

  private final DriverSettings settings;
  private final QueueNames names;
  private final @Nullable TransactionStateCheckListener checkListener;
  private final List<ProducerInterceptor> interceptors = new CopyOnWriteArrayList<>();

  /** The resources of a started producer. */
  record ProducerResources(DriverSender sender, MessageMapping mapping, QueueRulesCache rules) {}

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
  ProducerResources open() {
    DriverSender sender =
        DriverSender.start(
            settings,
            new DriverCredentials(settings),
            settings.producerGroup(checkListener),
            checkListener == null ? null : this::check);
    return new ProducerResources(
        sender,
        new MessageMapping(names, sender.connection()),
        new QueueRulesCache(sender.connection()));
  }

  @Override
  void close(ProducerResources ending) {
    ending.sender().close();
  }

  @Override
  DriverConnection connection() {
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
    return StandardExceptions.translated(() -> {
      SendInterceptorChain sendInterceptorChain =
          new SendInterceptorChain(interceptors, List.of(message));
      outgoing(message).forEach(running().sender()::send);
      sendInterceptorChain.sent();
      return new Sent(message.header().getMessageId());
    });
  }

  @Override
  public void send(List<Message> messages) {
    StandardExceptions.run(() -> {
      SendInterceptorChain sendInterceptorChain = new SendInterceptorChain(interceptors, messages);
      SendPlan sendPlan = SendPlan.of(outgoing(messages));
      sendPlan.batches().forEach(running().sender()::send);
      sendPlan.single().forEach(running().sender()::send);
      sendInterceptorChain.sent();
    });
  }

  @Override
  public Future<SendResult> sendAsync(Message message) {
    return sendAsync(List.of(message));
  }

  @Override
  public Future<SendResult> sendAsync(List<Message> messages) {
    try {
      SendInterceptorChain sendInterceptorChain = new SendInterceptorChain(interceptors, messages);
      DriverSender sender = running().sender();
      SendPlan sendPlan = SendPlan.of(outgoing(messages));
      List<CompletableFuture<?>> results = new ArrayList<>();
      sendPlan.batches().forEach(batch -> results.add(sender.sendAsync(batch)));
      sendPlan.single().forEach(each -> results.add(sender.sendAsync(each)));
      String ids =
          messages.stream()
              .map(each -> each.header().getMessageId())
              .collect(Collectors.joining(","));
      return new SendFuture<>(
          CompletableFuture.allOf(results.toArray(CompletableFuture<?>[]::new))
              .thenApply(stored -> {
                sendInterceptorChain.sent();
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

  /** Logs driver errors instead of throwing them, because the standard allows no exception here. */
  @Override
  public void sendOneway(List<Message> messages) {
    try {
      SendInterceptorChain sendInterceptorChain = new SendInterceptorChain(interceptors, messages);
      outgoing(messages).forEach(running().sender()::sendOneway);
      sendInterceptorChain.sent();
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
    return StandardExceptions.translated(() -> {
      if (checkListener == null) {
        throw new DriverException(
            DriverErrorCode.TRANSACTION,
            "this producer has no listener for transaction check-backs: create it with"
                + " createProducer(TransactionStateCheckListener)");
      }
      SendInterceptorChain sendInterceptorChain =
          new SendInterceptorChain(interceptors, List.of(message));
      List<HeldMessage> held = hold(outgoing(message));
      sendInterceptorChain.sent();
      String id = message.header().getMessageId();
      message.extensionHeader().ifPresent(extension -> extension.setTransactionId(id));
      return new PreparedMessageGroup(id, id, held);
    });
  }

  /** Sends all messages as half messages. If one fails, rolls back those already sent. */
  private List<HeldMessage> hold(List<DriverMessageDraft> messages) {
    List<HeldMessage> held = new ArrayList<>();
    try {
      for (DriverMessageDraft each : messages) {
        MessageMapping.inTransaction(each);
        held.add(running().sender().hold(each));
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

  private List<DriverMessageDraft> outgoing(List<Message> messages) {
    if (messages.isEmpty()) {
      throw new DriverException(DriverErrorCode.BAD_REQUEST, "the list of messages is empty");
    }
    return messages.stream().flatMap(each -> outgoing(each).stream()).toList();
  }

  /**
   * Returns a copy for each routing target, followed by the message itself. The original is sent
   * last, so that a stored original implies that its copies are stored too.
   */
  private List<DriverMessageDraft> outgoing(Message message) {
    ProducerResources now = running();
    String topic = names.topic(message.header().getDestination());
    stamp(message, now.sender());
    List<DriverMessageDraft> all = new ArrayList<>();
    for (String target : now.rules().targets(topic)) {
      all.add(now.mapping().toServer(message, target));
    }
    DriverMessageDraft original = now.mapping().toServer(message, topic);
    // A partition number applies only to the original queue, so the copies do not get it.
    message
        .extensionHeader()
        .ifPresent(extension -> original.setPartition(extension.getPartiton()));
    all.add(original);
    return all;
  }

  /** Sets the headers that the standard requires a message to have when the send returns. */
  private static void stamp(Message message, DriverSender sender) {
    Header header = message.header();
    if (header.getMessageId() == null) {
      header.setMessageId(sender.newId());
    }
    header.setBornTimestamp(System.currentTimeMillis());
    header.setBornHost(sender.host());
  }

  private Outcome check(FetchedMessage message) {
    CheckBackContext answer = new CheckBackContext();
    TransactionStateCheckListener listener = checkListener;
    if (listener != null) {
      listener.check(MessageMapping.forCheckBack(message, names), answer);
    }
    return answer.end();
  }
}
