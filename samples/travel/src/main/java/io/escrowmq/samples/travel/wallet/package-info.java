/**
 * A customer's wallet, with the examples of {@code docs/guide/saga-examples.md}: a transfer with
 * TCC, a booking together with a provider's call, and an approval that is answered later. Start at
 * {@link io.escrowmq.samples.travel.wallet.Wallet}.
 */
@NullMarked
package io.escrowmq.samples.travel.wallet;

import org.jspecify.annotations.NullMarked;
