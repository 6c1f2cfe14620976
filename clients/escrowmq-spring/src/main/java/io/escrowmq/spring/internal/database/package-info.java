/**
 * The application's database as sends, listeners and steps use it, made from the {@code
 * BusinessDatabase} and {@code OnceInDatabase} beans. Start at {@code ApplicationDatabase}.
 */
@NullMarked
package io.escrowmq.spring.internal.database;

import org.jspecify.annotations.NullMarked;
