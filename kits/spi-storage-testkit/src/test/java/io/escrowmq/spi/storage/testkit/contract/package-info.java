/**
 * The suites themselves, tried on the reference engine and on engines that are broken on purpose.
 */
@NullMarked
package io.escrowmq.spi.storage.testkit.contract;

import org.jspecify.annotations.NullMarked;
