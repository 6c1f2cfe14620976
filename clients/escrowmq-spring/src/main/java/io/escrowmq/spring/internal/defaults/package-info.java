/** Reports the conditions that newer defaults prevent. Start with {@link DefaultsWarnings}. */
@NullMarked
package io.escrowmq.spring.internal.defaults;

import org.jspecify.annotations.NullMarked;
