package io.escrowmq.server.rest;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Declares which server or broker handles a route when servers share a store. On a controller, it
 * applies to all methods without their own annotation. The default for an unannotated route is
 * {@link RouteTarget#ONE_BROKER}.
 */
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.TYPE, ElementType.METHOD})
public @interface AnsweredBy {

  RouteTarget value();

  /**
   * The target of a route. Except for {@code THIS_SERVER} and {@code FIRST_BROKER}, a request that
   * names a broker goes to that broker only.
   */
  enum RouteTarget {
    /** The receiving server: the route is about this server or about the whole cluster. */
    THIS_SERVER,
    /** The receiving server, which combines the data of all brokers. */
    THIS_SERVER_FOR_ALL,
    /** The only broker, or else the brokers that the controller calls from the receiving server. */
    CHOSEN_BY_CONTROLLER,
    /** The broker that the request names. Without a name, {@link MergedBy} combines all brokers. */
    ONE_BROKER,
    /** The catalog: one broker answers for the whole cluster. For a change, it is the first one. */
    CATALOG,
    /** Every broker, because the route concerns each shard's own data. */
    EACH_BROKER,
    /** The broker of the first shard. */
    FIRST_BROKER
  }
}
