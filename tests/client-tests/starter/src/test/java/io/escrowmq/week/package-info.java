/** A developer's week against disposable servers. Start with {@code DevelopersWeekIT}. */
@NullMarked
package io.escrowmq.week;

import org.jspecify.annotations.NullMarked;
