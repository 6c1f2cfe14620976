package io.escrowmq.streams.internal;

import io.escrowmq.streams.runtime.ProcessingContext;
import java.util.function.BiFunction;
import java.util.function.Function;

/** The access to the runtime that the SQL compiler's joins with tables need. */
public final class TableJoinHooks {
  private TableJoinHooks() {}

  /** A processor of a sorted stream that can receive the messages of a table again. */
  public interface ReloadingProcessor {
    /**
     * Whether the value only goes to {@code Processor.buffered}, and is neither sorted nor late.
     */
    boolean isReloaded(Object value);
  }

  /** A function for {@code Stream.flatMap} that also receives the processing context. */
  public record ContextFunction<V, R>(BiFunction<V, ProcessingContext, R> function)
      implements Function<V, R> {
    /** Returns any function in the form that takes a context. */
    public static <V, R> BiFunction<V, ProcessingContext, R> of(Function<V, R> change) {
      return change instanceof ContextFunction<V, R> it
          ? it.function
          : (value, context) -> change.apply(value);
    }

    @Override
    public R apply(V value) {
      throw new UnsupportedOperationException("only flatMap supplies a context");
    }
  }
}
