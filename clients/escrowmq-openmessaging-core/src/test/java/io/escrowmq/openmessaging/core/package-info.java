/** Tests of the drivers' shared code, without a server. */
@NullMarked
package io.escrowmq.openmessaging.core;

import org.jspecify.annotations.NullMarked;
