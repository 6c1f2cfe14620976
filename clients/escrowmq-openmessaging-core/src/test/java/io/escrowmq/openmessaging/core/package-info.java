/** Tests of what both drivers need, without a server. */
@NullMarked
package io.escrowmq.openmessaging.core;

import org.jspecify.annotations.NullMarked;
