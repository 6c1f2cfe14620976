/** The broker's settings with all their defaults, and the naming rules for topics and groups. */
@NullMarked
package io.escrowmq.broker.settings;

import org.jspecify.annotations.NullMarked;
