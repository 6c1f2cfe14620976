/**
 * An operator's changes to the owners of an application's tables. {@code OwnerScripts} has the
 * statements, and {@code ApplicationDatabase} runs them.
 */
@NullMarked
package io.escrowmq.storage.jdbc.owners;

import org.jspecify.annotations.NullMarked;
