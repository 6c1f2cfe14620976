/** What operators see and do, users and their rights included. */
@NullMarked
package io.escrowmq.broker.operating;

import org.jspecify.annotations.NullMarked;
