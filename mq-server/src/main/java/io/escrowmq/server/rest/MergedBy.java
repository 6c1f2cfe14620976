package io.escrowmq.server.rest;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Declares how a route is answered if the cluster has several brokers and the request names none.
 * Without this annotation, a route for {@link AnsweredBy.RouteTarget#ONE_BROKER} refuses such a
 * request, and a route for {@link AnsweredBy.RouteTarget#EACH_BROKER} uses {@link
 * MergeFunction.ShardDataChange}.
 */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface MergedBy {
  /** The merge function's class, which is a bean or has a no-argument constructor. */
  Class<? extends MergeFunction> value();
}
