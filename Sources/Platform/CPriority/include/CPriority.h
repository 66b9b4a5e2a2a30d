// Nothing is called here: CPriority.c takes effect by being linked.
