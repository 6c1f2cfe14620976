package io.escrowmq.spi.protocol.audit;

import java.util.concurrent.Callable;

/**
 * Somebody who asks for changes as an operator. A protocol makes the broker's blocking calls within
 * {@link #call}, and what they change is recorded in this name. Asked when a record is written, on
 * the thread that makes the call.
 */
public interface Author {

  /** The user; empty where nobody is asked and nobody said a name. */
  String user();

  /** Where the client is: a protocol and an address, for example {@code rest@10.1.2.3}. */
  String from();

  /** Why, in the author's words; empty if it was not said. */
  String reason();

  /** Somebody that a protocol knows. */
  static Author of(String user, String from) {
    return new KnownAuthor(user, from, "");
  }

  /** The same, who has said why. */
  static Author of(String user, String from, String reason) {
    return new KnownAuthor(user, from, reason);
  }

  /** Who makes the call that this thread is in; nobody outside of {@link #call}. */
  static Author current() {
    return KnownAuthor.CURRENT.orElse(KnownAuthor.NOBODY);
  }

  /** Makes a call in this name. */
  default <T> T call(Callable<T> call) throws Exception {
    return ScopedValue.where(KnownAuthor.CURRENT, this).call(call::call);
  }
}
