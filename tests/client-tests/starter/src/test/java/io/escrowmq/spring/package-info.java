/** Tests {@code escrowmq-spring} against a real server. */
@NullMarked
package io.escrowmq.spring;

import org.jspecify.annotations.NullMarked;
