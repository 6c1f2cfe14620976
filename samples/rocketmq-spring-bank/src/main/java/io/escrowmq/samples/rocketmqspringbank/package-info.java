/**
 * The transfer of the sample {@code spring-bank}, written in the usual way with rocketmq-spring,
 * for comparison. It works with this server, and has the race condition that {@code
 * docs/guide/from-rocketmq-spring.md} describes.
 */
@NullMarked
package io.escrowmq.samples.rocketmqspringbank;

import org.jspecify.annotations.NullMarked;
