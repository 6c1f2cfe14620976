/** The Spring Boot auto-configuration that the starter provides. */
@NullMarked
package io.escrowmq.spring.boot;

import org.jspecify.annotations.NullMarked;
