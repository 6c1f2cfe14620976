package io.escrowmq.light;

import io.escrowmq.light.internal.InboundFrame;
import io.escrowmq.light.internal.OutboundRequest;
import io.escrowmq.light.internal.ProtocolCodes;
import io.escrowmq.light.internal.QueuedSend;
import io.escrowmq.light.internal.RecordBatchEncoder;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One request with messages for one queue: a plain send, or record batches. All attempts are
 * identical except for the {@code repeated} field.
 */
final class SendOperation implements RetryingRequest.Operation {

  /**
   * The minimum body size at which a lone message is sent as a record batch in order to be
   * compressed. A smaller body gains too little from compression.
   */
  private static final int MIN_COMPRESSED_BODY_BYTES = 512;

  private final ClientContext clientContext;
  private final List<PendingSend> sends;
  private final PendingSend first;
  private final Destination destination;
  private final boolean compress;
  private final Consumer<Boolean> onBatchSupport;
  private final boolean isBatch;
  private byte @Nullable [] payloads;
  private @Nullable ServerChannel broker;
  private boolean inDoubt;

  /**
   * The possible brokers and the queue of a request.
   *
   * @param brokers chooses the broker for each attempt
   */
  record Destination(Supplier<ServerChannel> brokers, int queue, int layoutVersion) {}

  /**
   * Creates the operation without starting it.
   *
   * @param onBatchSupport called before each attempt, with true if the server accepts record
   *     batches
   */
  SendOperation(
      ClientContext clientContext,
      List<PendingSend> sends,
      Destination destination,
      boolean compress,
      Consumer<Boolean> onBatchSupport) {
    this.clientContext = clientContext;
    this.sends = sends;
    this.first = sends.get(0);
    this.destination = destination;
    this.compress = compress;
    this.onBatchSupport = onBatchSupport;
    this.isBatch =
        sends.size() > 1
            || (compress
                && !first.isSingle()
                && first.message().body().length >= MIN_COMPRESSED_BODY_BYTES);
    if (!isBatch && first.id().isEmpty()) {
      first.setId(first.message().id(clientContext.idGenerator()));
    }
  }

  @Override
  public ServerChannel channel() {
    ServerChannel chosen = first.brokerInDoubt();
    broker = chosen == null ? destination.brokers().get() : chosen;
    return broker;
  }

  @Override
  public boolean startsInDoubt() {
    return first.brokerInDoubt() != null;
  }

  @Override
  public boolean isSupported(ClientTcpConnection connection, boolean repeated) {
    inDoubt = repeated;
    boolean supported = connection.acceptsRecordBatches();
    onBatchSupport.accept(supported);
    return supported || !isBatch;
  }

  @Override
  public OutboundRequest request(boolean repeated) {
    for (int i = 0; repeated && i < sends.size(); i++) {
      clientContext.transport().emit(events -> events.repeated(topic()));
    }
    String group = clientContext.producerGroup();
    if (!isBatch) {
      OutboundRequest request = newRequest(ProtocolCodes.SEND);
      return first
          .message()
          .toRequest(request, group, destination.queue(), first.bornMs(), first.id())
          .with("repeated", repeated);
    }
    if (payloads == null) {
      payloads = RecordBatchEncoder.encode(sends, clientContext.idGenerator(), compress);
    }
    return newRequest(ProtocolCodes.SEND_RECORD_BATCHES)
        .withSendFields(group, topic(), destination.queue(), first.bornMs(), 0)
        .with("repeated", repeated)
        .withBody(payloads);
  }

  private OutboundRequest newRequest(int code) {
    return KeyLayout.naming(destination.layoutVersion(), new OutboundRequest(code));
  }

  /**
   * Whether the response says that the messages are not stored, and need another route. A batch
   * with an unanswered attempt is first resent singly, which keeps the ids of its messages.
   */
  boolean needsNewRoute(InboundFrame response) {
    return response.code() == ProtocolCodes.STALE_LAYOUT && !(isBatch && inDoubt);
  }

  private String topic() {
    return first.message().topic();
  }

  @Override
  public boolean expects(int code) {
    return code == ProtocolCodes.SUCCESS
        || code == ProtocolCodes.STALE_LAYOUT
        || (isBatch && ProtocolCodes.refusesBatch(code));
  }

  @Override
  public String description() {
    return "sending "
        + (isBatch ? "a batch of " + sends.size() + " messages" : "message " + first.id())
        + " to topic "
        + topic();
  }

  /**
   * Prepares the messages of a refused batch for single sends. If an earlier attempt may have
   * stored the batch, the messages must be resent to the same broker, which detects duplicates by
   * their ids.
   */
  void passDoubtToMessages() {
    if (inDoubt) {
      sends.forEach(send -> send.setBrokerInDoubt(Objects.requireNonNull(broker)));
    }
  }

  /**
   * Returns the result for each message, by its index. A message with an idempotency key gets the
   * id of the first message stored with that key. The function holds no reference to the messages.
   */
  IntFunction<Sent> results(InboundFrame response) {
    String storedId = isBatch ? "" : response.field("transactionId");
    String topic = topic();
    String brokerName = Objects.requireNonNull(broker).name();
    int queue = (int) response.number("queueId");
    long offset = response.number("queueOffset");
    IntFunction<String> ids = QueuedSend.idsOf(sends);
    return index ->
        new Sent(
            storedId.isEmpty() ? ids.apply(index) : storedId,
            topic,
            brokerName,
            queue,
            offset + index);
  }
}
