package io.escrowmq.spi.protocol.audit;

import java.util.concurrent.Callable;

/**
 * The operator to whom audit records are attributed. A protocol makes the broker's blocking calls
 * inside {@link #call}, and the resulting changes are recorded under this author. The methods are
 * invoked on the calling thread when a record is written.
 */
public interface Author {

  /** Returns the user name; empty if authentication is disabled and no name was given. */
  String user();

  /** Returns the client's protocol and address, for example {@code rest@10.1.2.3}. */
  String from();

  /** Returns the reason that the author gave; empty if none. */
  String reason();

  /** Creates an author without a reason. */
  static Author of(String user, String from) {
    return new FixedAuthor(user, from, "");
  }

  /** Creates an author with a reason. */
  static Author of(String user, String from, String reason) {
    return new FixedAuthor(user, from, reason);
  }

  /**
   * Returns the author of the current thread's call, or an anonymous author outside of {@link
   * #call}.
   */
  static Author current() {
    return FixedAuthor.CURRENT.orElse(FixedAuthor.ANONYMOUS);
  }

  /** Runs a call on behalf of this author. */
  default <T> T call(Callable<T> call) throws Exception {
    return ScopedValue.where(FixedAuthor.CURRENT, this).call(call::call);
  }
}
