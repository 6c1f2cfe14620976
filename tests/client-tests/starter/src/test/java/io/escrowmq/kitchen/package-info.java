/** Tests the options of the starter's listeners. */
@NullMarked
package io.escrowmq.kitchen;

import org.jspecify.annotations.NullMarked;
