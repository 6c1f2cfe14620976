/** Administrative services for operators, including users and their permissions. */
@NullMarked
package io.escrowmq.broker.operating;

import org.jspecify.annotations.NullMarked;
