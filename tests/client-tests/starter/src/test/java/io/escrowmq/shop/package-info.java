/**
 * Test applications that use the starter. Like real applications, they are outside the starter's
 * packages.
 */
@NullMarked
package io.escrowmq.shop;

import org.jspecify.annotations.NullMarked;
