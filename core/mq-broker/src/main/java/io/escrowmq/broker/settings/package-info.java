/** What an operator chose, with all defaults, and which names topics and groups may have. */
@NullMarked
package io.escrowmq.broker.settings;

import org.jspecify.annotations.NullMarked;
