#ifndef HOLDFAST_CLIBYAML_SHIM_H
#define HOLDFAST_CLIBYAML_SHIM_H

#include <yaml.h>

#endif
