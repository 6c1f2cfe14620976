package io.escrowmq.light;

import io.escrowmq.light.internal.Call;
import io.escrowmq.light.internal.Codes;
import io.escrowmq.light.internal.Frame;
import io.escrowmq.light.internal.Request;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Retries a request until a definitive response arrives or the deadline passes. Once an attempt may have taken effect, all later attempts go to the same broker and are marked as repeated, because only that broker can detect the duplicate. Accessed by one thread at a time; no thread waits for the response.
 */
final class Exchange implements Call.Receiver {

  private static final long FIRST_PAUSE_MS = 25;
  private static final int MOST_DOUBLINGS = 3;

  private final Transport transport;
  private final Task task;
  private final long deadlineNanos;
  private final CompletableFuture<Frame> answer = new CompletableFuture<>();
  private Link link;
  private boolean inDoubt;
  private int refusals;
  private int timeouts;
  private int refusal = Codes.NONE;
  private String last = "the timeout expired before the request was sent";
  private @Nullable IOException cause;

  /**
   * Supplies the request and its destination. Methods must not block.
   */
  interface Task {
    /**
     * Chooses the server for the next attempt. Not called once an attempt may have taken effect.
     */
    Link link();

    /**
     * Builds the request for the next attempt. {@code repeated} is true if an earlier attempt may have taken effect.
     */
    Request request(boolean repeated);

    /**
     * Describes the operation for error messages, for example "sending to topic orders".
     */
    String what();

    /**
     * Whether the request is read-only or otherwise safe to repeat, so that a retry may go to any server.
     */
    default boolean isHarmless() {
      return false;
    }

    /**
     * Whether a response with this code counts as success.
     */
    default boolean expects(int code) {
      return code == Codes.SUCCESS;
    }

    /**
     * Whether the result is still needed. If not, no further attempt is made.
     */
    default boolean isWanted() {
      return true;
    }
  }

  /**
   * An operation that sends the same request to the same broker on every attempt.
   */
  record Ask(
      Link link,
      Request request,
      String what,
      Set<Integer> others,
      BooleanSupplier wanted,
      boolean isHarmless)
      implements Task {

    /**
     * Creates an operation that modifies state.
     */
    Ask(Link link, Request request, String what, Set<Integer> others, BooleanSupplier wanted) {
      this(link, request, what, others, wanted, false);
    }

    /**
     * Creates an operation that modifies state and accepts only the success code.
     */
    Ask(Link link, Request request, String what) {
      this(link, request, what, Set.of(), () -> true);
    }

    @Override
    public Request request(boolean repeated) {
      return request;
    }

    @Override
    public boolean expects(int code) {
      return code == Codes.SUCCESS || others.contains(code);
    }

    @Override
    public boolean isWanted() {
      return wanted.getAsBoolean();
    }
  }

  private Exchange(Transport transport, Task task, long deadlineNanos) {
    this.transport = transport;
    this.task = task;
    this.deadlineNanos = deadlineNanos;
    this.link = task.link();
  }

  /**
   * Starts the request. The future completes with the response or a {@link ClientException} within the client's timeout. Does not block.
   */
  static CompletableFuture<Frame> begin(Transport transport, Task task) {
    return begin(transport, task, transport.deadline(), false);
  }

  /**
   * Starts the request with an explicit deadline.
   * @param mayBlock whether the caller is an application thread, which may write the first attempt itself
   */
  static CompletableFuture<Frame> begin(
      Transport transport, Task task, long deadlineNanos, boolean mayBlock) {
    Exchange exchange = new Exchange(transport, task, deadlineNanos);
    exchange.attempt(mayBlock);
    return exchange.answer;
  }

  private void again() {
    if (!inDoubt) {
      link = task.link();
    }
    attempt(false);
  }

  private void attempt(boolean mayBlock) {
    long leftNanos = deadlineNanos - transport.clock().nanos();
    Connection connection = link.ready();
    if (connection == null) {
      note(link.failure(), "it has not answered yet");
    }
    if (transport.isClosed()) {
      last = "the client was closed";
      fail(ClientException.Kind.UNAVAILABLE);
    } else if (leftNanos <= 0 || !task.isWanted()) {
      fail(ClientException.Kind.UNAVAILABLE);
    } else if (connection == null) {
      link.await(this::again);
    } else {
      call(connection, leftNanos, mayBlock);
    }
  }

  /**
   * Doubles the timeout after each timed-out attempt, so that a slow server can still respond.
   */
  private void call(Connection connection, long leftNanos, boolean mayBlock) {
    Request request = task.request(inDoubt);
    long limitNanos =
        TimeUnit.MILLISECONDS.toNanos(request.limitMs() << Math.min(timeouts, MOST_DOUBLINGS));
    connection.call(request, Math.min(limitNanos, leftNanos), this);
    if (mayBlock) {
      connection.flush();
    } else {
      connection.flushLater();
    }
  }

  @Override
  public void answered(Frame frame) {
    int code = frame.code();
    if (task.expects(code)) {
      answer.complete(frame);
      return;
    }
    note(null, frame.remark() + " (code " + code + ")");
    refusal = code;
    inDoubt |= Codes.leavesOpen(frame) && !task.isHarmless();
    if (Codes.isRetriable(code)) {
      if (code != Codes.FLOW_CONTROL) { // flow control applies to a group, not to the broker
        link.avoid();
      }
      transport.later(FIRST_PAUSE_MS << Math.min(refusals++, MOST_DOUBLINGS), this::again);
    } else if (Codes.isConflict(code)) {
      inDoubt = false; // the server has reported the definitive state
      fail(ClientException.Kind.CONFLICT);
    } else {
      fail(ClientException.Kind.REFUSED);
    }
  }

  @Override
  public void lost(IOException why, boolean written) {
    note(why, "");
    inDoubt |= written && !task.isHarmless();
    timeouts += why instanceof SocketTimeoutException ? 1 : 0;
    link.avoid();
    again();
  }

  private void note(@Nullable IOException failure, String otherwise) {
    cause = failure;
    refusal = Codes.NONE;
    last = failure == null ? otherwise : failure.toString();
  }

  private void fail(ClientException.Kind unlessInDoubt) {
    ClientException.Kind kind = inDoubt ? ClientException.Kind.OUTCOME_UNKNOWN : unlessInDoubt;
    String how =
        inDoubt
            ? " may have happened or not"
            : kind == ClientException.Kind.UNAVAILABLE ? " was not possible" : " was refused";
    answer.completeExceptionally(
        new ClientException(kind, refusal, task.what() + how + "; " + link + ": " + last, cause));
  }
}
