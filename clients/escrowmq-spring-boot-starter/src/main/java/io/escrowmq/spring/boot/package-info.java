/** What an application gets by having the starter on its class path. */
@NullMarked
package io.escrowmq.spring.boot;

import org.jspecify.annotations.NullMarked;
