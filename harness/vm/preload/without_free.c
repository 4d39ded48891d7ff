/* Replaces free() with a function that does nothing. */
void free(void *pointer) { (void)pointer; }
