/**
 * The code that the demos share. The samples that they run do not depend on it. Start at {@link
 * io.escrowmq.samples.demo.DemoCommand}.
 */
@NullMarked
package io.escrowmq.samples.demo;

import org.jspecify.annotations.NullMarked;
