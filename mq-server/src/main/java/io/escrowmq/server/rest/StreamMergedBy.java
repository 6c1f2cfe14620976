package io.escrowmq.server.rest;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/** Like {@link MergedBy}, for a route whose response is streamed. */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface StreamMergedBy {
  /** The class of a bean, or a class with a no-argument constructor. */
  Class<? extends BrokerStreams.StreamMerge> value();
}
