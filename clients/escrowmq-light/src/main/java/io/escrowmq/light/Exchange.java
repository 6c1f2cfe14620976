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
 * Tries a request until an answer decides, or its time is up. Once a try may have been carried out,
 * all later ones go to the same broker and say so: only that broker can recognise them. One thread
 * at a time works on it, and none waits.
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
  private String last = "its time was up before it was sent";
  private @Nullable IOException cause;

  /** What is asked of whom. Nothing here may block. */
  interface Task {
    /** Where the next try goes, as long as there is a choice. */
    Link link();

    /** The next try; {@code repeated} if an earlier one may have been carried out. */
    Request request(boolean repeated);

    /** For errors: "sending to topic orders". */
    String what();

    /** True if it changes nothing, so that anybody may be asked again. */
    default boolean isHarmless() {
      return false;
    }

    /** True if an answer with this code is no failure. */
    default boolean expects(int code) {
      return code == Codes.SUCCESS;
    }

    /** False once no further try is worth it. */
    default boolean isWanted() {
      return true;
    }
  }

  /** The same request each time, for one broker. */
  record Ask(
      Link link,
      Request request,
      String what,
      Set<Integer> others,
      BooleanSupplier wanted,
      boolean isHarmless)
      implements Task {

    /** One that changes something. */
    Ask(Link link, Request request, String what, Set<Integer> others, BooleanSupplier wanted) {
      this(link, request, what, others, wanted, false);
    }

    /** One that changes something, and has to succeed. */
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

  /** The answer, or a {@link ClientException}, within the client's time-out. Does not block. */
  static CompletableFuture<Frame> begin(Transport transport, Task task) {
    return begin(transport, task, transport.deadline(), false);
  }

  /**
   * The same until a deadline.
   *
   * @param mayBlock whether this thread is the application's, and may write the first try itself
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

  /** Each try waits twice as long as one that was late: a slow server has to get through. */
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
      if (code != Codes.FLOW_CONTROL) { // that is about a group, not about the broker
        link.avoid();
      }
      transport.later(FIRST_PAUSE_MS << Math.min(refusals++, MOST_DOUBLINGS), this::again);
    } else if (Codes.isConflict(code)) {
      inDoubt = false; // the server has said how it stands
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
