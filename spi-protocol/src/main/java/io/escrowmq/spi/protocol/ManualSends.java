package io.escrowmq.spi.protocol;

import io.escrowmq.spi.protocol.SendServices.SendKey;
import io.escrowmq.spi.storage.Internal;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/** Sends of many messages by an operator, such as the records of a file. Blocking. */
@FunctionalInterface
@Internal
public interface ManualSends {

  /**
   * Writes one audit record, and then stores the messages in order, each once as with {@link
   * SendServices#sendOnce}. Stops at the first message that fails. Under a quota, the call may also
   * stop early without a failure.
   *
   * @param requests at least one message, all for the same topic
   * @param firstKey the key of the first message; each further message has the next number
   * @throws BrokerException if the whole call is refused; nothing was stored then
   */
  Result sendAll(List<SendRequest> requests, SendKey firstKey);

  /**
   * Like {@link #sendAll}, with one key for each message. The keys differ only in their numbers.
   */
  default Result sendEach(List<SendRequest> requests, List<SendKey> keys) {
    throw new BrokerException(
        ErrorCode.ILLEGAL_OPERATION,
        "this listener needs messages with consecutive numbers; nothing was stored",
        "Send all messages of a request to one broker.");
  }

  /** A base class that implements {@link #sendAll} with {@link #sendEach}. */
  abstract class Keyed implements ManualSends {
    /** For subclasses. */
    protected Keyed() {}

    @Override
    public final Result sendAll(List<SendRequest> requests, SendKey firstKey) {
      return sendEach(
          requests,
          IntStream.range(0, requests.size())
              .mapToObj(it -> firstKey.numbered(firstKey.number() + it))
              .toList());
    }

    @Override
    public abstract Result sendEach(List<SendRequest> requests, List<SendKey> keys);
  }

  /**
   * The result of a call.
   *
   * @param stored how many messages, counted from the first, are stored
   * @param repeated how many of those an earlier call had already stored
   * @param uncertain how many messages after the {@code stored} ones have an unknown outcome
   * @param failure the failure of the first message that is not counted in {@code stored}
   */
  record Result(int stored, int repeated, int uncertain, Optional<BrokerException> failure) {}
}
