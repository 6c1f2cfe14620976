/**
 * What an application needs to replace a bean of the starter, or to run without Spring Boot. Start
 * at {@link io.escrowmq.spring.setup.EscrowBeans}.
 */
@NullMarked
package io.escrowmq.spring.setup;

import org.jspecify.annotations.NullMarked;
