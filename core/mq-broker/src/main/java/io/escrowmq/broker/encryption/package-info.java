/**
 * The keys with which users' secrets are encrypted in the store. Start at {@link
 * io.escrowmq.broker.encryption.KeyRing}, which is the content of the operator's key file.
 */
@NullMarked
package io.escrowmq.broker.encryption;

import org.jspecify.annotations.NullMarked;
