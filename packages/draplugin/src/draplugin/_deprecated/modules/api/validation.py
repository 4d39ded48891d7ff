from draplugin._aliases import moved

moved(__name__, "draplugin.validation")
