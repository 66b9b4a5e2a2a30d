#ifndef HOLDFAST_CPAGES_H
#define HOLDFAST_CPAGES_H

/// The console's style sheet and its script, as they stand in `Pages`.
const char *holdfast_console_style(void);
const char *holdfast_console_script(void);

#endif
